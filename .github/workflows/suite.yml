name: suite

on:
  workflow_call:
    inputs:
      suite: {type: string, required: true}

permissions:
  contents: read

jobs:
  run:
    runs-on: ubuntu-24.04
    timeout-minutes: 300
    env:
      SOAK_SECONDS: 60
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
      - uses: mamba-org/setup-micromamba@v2
      - run: sudo apt-get update && sudo apt-get install -y --no-install-recommends redis-server pgbouncer mariadb-server galera-4 rsync
      - if: inputs.suite == 'long'
        run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      - run: .ci/run ${{ inputs.suite }}
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: reports-${{ inputs.suite }}
          path: "**/target/*-reports"
