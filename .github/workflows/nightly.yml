# The proofs that take too long for a pull request; docs/internals/contributing.md says what each one shows.
name: nightly

on:
  schedule:
    - cron: '17 1 * * *'
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}

jobs:
  parts:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      names: ${{ steps.list.outputs.names }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - id: list
        run: .ci/nightly --parts | jq --raw-input --null-input --raw-output '"names=\([inputs])"' >> "$GITHUB_OUTPUT"
        shell: bash

  tests:
    name: nightly tests in their long forms, ${{ matrix.part }}
    needs: parts
    runs-on: ubuntu-24.04
    timeout-minutes: 240
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.parts.outputs.names) }}
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
          fetch-depth: 0 # the released commits
      - uses: actions/setup-java@b6effb05e454b25005698d916606bdc6ffcbf961 # v5.7.0
        with:
          distribution: temurin
          java-version: '25'
          cache: maven
      - run: REACTIVELOCK_ETCD_EXECUTABLE=$(.ci/etcd 3.6.6) .ci/fetch >> "$GITHUB_ENV"
      # the runner's image has Chrome and its driver; a missing driver fails here, and skips no test
      - run: test -x "$CHROMEWEBDRIVER/chromedriver"
      - run: echo "REACTIVELOCK_CHROMEDRIVER_EXECUTABLE=$CHROMEWEBDRIVER/chromedriver" >> "$GITHUB_ENV"
      - run: .ci/nightly --part ${{ matrix.part }} --batch-mode -Dreactivelock.long=true
      - if: always()
        uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
        with:
          name: nightly tests, ${{ matrix.part }}
          path: |
            **/surefire-reports/
            !target/**
          retention-days: 30

  proof:
    name: ${{ matrix.name }}
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ matrix.minutes }}
    strategy:
      fail-fast: false
      matrix:
        include:
          - name: seeded bugs
            minutes: 60
            run: set -o pipefail; benchmarks/mutations/run | tee seeded-bugs.log
            keep: seeded-bugs.log
          - name: mutants of Java code
            minutes: 60
            run: benchmarks/mutations/pit
            keep: target/pit/
          # shared runners are slow; below this rate a run would be void, not green
          - name: real faults
            minutes: 60
            run: set -o pipefail; benchmarks/chaos/run --minutes 20 --json | tee chaos.log
            keep: chaos.log
          - name: dropped packets
            minutes: 60
            run: set -o pipefail; sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0; export $(.ci/fetch redis etcd nftables); benchmarks/network/run --minutes 30 | tee network.log
            keep: network.log
          - name: same bytes from two builds
            minutes: 60
            run: set -o pipefail; .ci/reproducible | tee reproducible.log
            keep: reproducible.log
          - name: versions of Redis
            minutes: 90
            run: .ci/versions Redis
            keep: '**/surefire-reports/'
          - name: versions of Valkey
            minutes: 90
            run: .ci/versions Valkey
            keep: '**/surefire-reports/'
          - name: versions of PostgreSQL
            minutes: 90
            run: .ci/versions PostgreSQL && .ci/versions PostgreSQL 14.23 15.18 17.10
            keep: '**/surefire-reports/'
          - name: versions of MariaDB
            minutes: 90
            run: .ci/versions MariaDB
            keep: '**/surefire-reports/'
          - name: versions of MySQL
            minutes: 90
            run: .ci/versions MySQL
            keep: '**/surefire-reports/'
          - name: versions of etcd
            minutes: 90
            run: .ci/versions etcd
            keep: '**/surefire-reports/'
          - name: versions of MongoDB
            minutes: 90
            run: .ci/versions MongoDB
            keep: '**/surefire-reports/'
          - name: versions of Kubernetes
            minutes: 90
            run: .ci/versions Kubernetes
            keep: '**/surefire-reports/'
          - name: versions of ZooKeeper
            minutes: 90
            run: .ci/versions ZooKeeper
            keep: '**/surefire-reports/'
          - name: Redis backend on Lettuce 6.8, 7.5 and 7.9
            minutes: 60
            run: set -o pipefail; .ci/lettuce | tee lettuce.log
            keep: lettuce.log
          - name: application on Spring Boot 4.0
            minutes: 60
            run: set -o pipefail; .ci/spring-boot | tee spring-boot.log
            keep: spring-boot.log
          - name: races
            minutes: 180
            run: >-
              ./mvnw --batch-mode -pl benchmarks/races -am test -Dtest=RacesTest -Dsurefire.failIfNoSpecifiedTests=false
              "-Dreactivelock.races=-m quick"
            keep: benchmarks/races/target/surefire-reports/
          - name: a million simulated histories
            minutes: 180
            run: >-
              ./mvnw --batch-mode -pl reactive-lock/testkit -am test -Dtest=SimulationTest -Dsurefire.failIfNoSpecifiedTests=false
              -Dreactivelock.seeds=1000000 -Dsurefire.jit.args=
            keep: reactive-lock/testkit/target/surefire-reports/
          - name: stale writes by the ten thousand
            minutes: 120
            run: >-
              ./mvnw --batch-mode test "-Dtest=*FencingGuardTest,VertxFencingFightTest" -Dsurefire.failIfNoSpecifiedTests=false
              -Dstale.writes=20000
            keep: '**/target/surefire-reports/'
          - name: model
            minutes: 350
            run: ./mvnw --batch-mode -pl benchmarks/model verify -Dnightly -Dmodel.long=true
            keep: benchmarks/model/target/surefire-reports/
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
          fetch-depth: 0 # the released commits
      - uses: actions/setup-java@b6effb05e454b25005698d916606bdc6ffcbf961 # v5.7.0
        with:
          distribution: temurin
          java-version: '25'
          cache: maven
      # .ci/mariadb checks Debian's signatures when it fetches a version
      - if: contains(matrix.run, 'MariaDB')
        run: sudo apt-get update && sudo apt-get install --yes debian-archive-keyring
      - run: REACTIVELOCK_ETCD_EXECUTABLE=$(.ci/etcd 3.6.6) .ci/fetch >> "$GITHUB_ENV"
      # the runner's image has Chrome and its driver; a missing driver fails here, and skips no test
      - run: test -x "$CHROMEWEBDRIVER/chromedriver"
      - run: echo "REACTIVELOCK_CHROMEDRIVER_EXECUTABLE=$CHROMEWEBDRIVER/chromedriver" >> "$GITHUB_ENV"
      - run: ${{ matrix.run }}
        shell: bash
      - if: always()
        uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
        with:
          name: ${{ matrix.name }}
          path: ${{ matrix.keep }}
          retention-days: 30
