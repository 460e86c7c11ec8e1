name: scheduled

on:
  schedule:
    - cron: "17 3 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  suites:
    strategy:
      fail-fast: false
      matrix:
        suite: [gate, failover, versions, search, tools, long, containers]
    uses: ./.github/workflows/suite.yml
    with:
      suite: ${{ matrix.suite }}

  # The test kit on the oldest supported stores, on Valkey, and in containers.
  stores:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    strategy:
      fail-fast: false
      matrix:
        include:
          - package: redis-server=6.2
            setting: POLYLOCK_REDIS_BINARY=$RUNNER_TEMP/store/bin/redis-server
            tests: RedisLockBackendTckIT,RedissonLockBackendTckIT
          - package: valkey-server
            setting: POLYLOCK_REDIS_BINARY=$RUNNER_TEMP/store/bin/valkey-server
            tests: RedisLockBackendTckIT,RedissonLockBackendTckIT
          - package: postgresql=15
            setting: POLYLOCK_POSTGRES_HOME=$RUNNER_TEMP/store
            tests: JdbcLockBackendTckIT
          - setting: POLYLOCK_SERVERS=docker
            tests: RedisLockBackendTckIT,JdbcLockBackendTckIT
          - setting: POLYLOCK_SERVERS=docker
            tests: MongoTckIT
            tags: mongodb
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
          cache: maven
      - uses: stCarolas/setup-maven@v5
        with:
          maven-version: 3.10.3
      - if: matrix.package
        uses: mamba-org/setup-micromamba@v2
      - if: matrix.package
        run: micromamba create -y -p "$RUNNER_TEMP/store" -c conda-forge tzdata '${{ matrix.package }}'
      - run: echo "${{ matrix.setting }}" >>"$GITHUB_ENV"
      - run: >-
          mvn -B -ntp verify "-Dgroups=${{ matrix.tags || '!twenty-jvms' }}"
          -pl lock-redis-simple,lock-redisson,lock-jdbc,lock-mongodb -am
          -Dit.test=${{ matrix.tests }}
