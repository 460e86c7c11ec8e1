name: gate

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  tests:
    runs-on: ubuntu-24.04
    timeout-minutes: 300
    strategy:
      fail-fast: false
      matrix:
        suite: [gate, failover, versions, search, tools, long]
        java: [17, 25]
    env:
      SOAK_SECONDS: 60
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          # the last version is the default
          java-version: |
            25
            ${{ matrix.java }}
          cache: maven
      - uses: mamba-org/setup-micromamba@v2
      - run: sudo apt-get update && sudo apt-get install -y --no-install-recommends redis-server pgbouncer mariadb-server galera-4 rsync
      - if: matrix.suite == 'long'
        run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      - run: JAVA_25_HOME="$JAVA_HOME_25_X64" .ci/run ${{ matrix.suite }}

  windows:
    runs-on: windows-2025
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 17
          cache: maven
      - run: mvn -B -ntp -pl lock-api '-Dgroups=!search' '-DexcludedGroups=long' verify
