name: suite

on:
  workflow_call:
    inputs:
      suite: {type: string, required: true}
      java: {type: number, default: 25}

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
          # the last version is the default
          java-version: |
            17
            25
            ${{ inputs.java }}
          cache: maven
      - uses: stCarolas/setup-maven@v5
        with:
          maven-version: 3.10.3
      - uses: mamba-org/setup-micromamba@v2
      - run: sudo apt-get update && sudo apt-get install -y --no-install-recommends redis-server pgbouncer mariadb-server galera-4 rsync
      - if: inputs.suite == 'long'
        run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      - run: JAVA_17_HOME="$JAVA_HOME_17_X64" JAVA_25_HOME="$JAVA_HOME_25_X64" .ci/run ${{ inputs.suite }}
      - if: failure()
        uses: actions/upload-artifact@v4
        with:
          name: reports-${{ inputs.suite }}-${{ inputs.java }}
          path: "**/target/*-reports"
