# What a change has to pass: the same command that a developer runs.
name: pull request

on:
  pull_request:
  push:
    branches: [main]

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  verify:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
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
      # the newest supported etcd, in place of Ubuntu's
      - run: REACTIVELOCK_ETCD_EXECUTABLE=$(.ci/etcd 3.6.6) .ci/run
      - if: failure()
        uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
        with:
          name: test-reports
          path: '**/surefire-reports/'
          retention-days: 7

  consumers:
    name: projects of users on ${{ matrix.os }}
    runs-on: ${{ matrix.os }}
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        os: [ubuntu-24.04, macos-15, windows-2025]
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
      # the embedded Redis for Windows is version 5, and the locks need 6.2
      - if: runner.os == 'Windows'
        shell: bash
        run: |
          choco install memurai-developer -y --no-progress
          echo "REACTIVELOCK_REDIS=redis://127.0.0.1:6379" >> "$GITHUB_ENV"
          echo 'REACTIVELOCK_REDIS_EXECUTABLE=C:\Program Files\Memurai\memurai.exe' >> "$GITHUB_ENV"
      - shell: bash
        run: >-
          ./mvnw --batch-mode -Dquick -DexcludedGroups=none -pl reactive-lock/integration-tests/consumers -am verify
          '-Dtest=io/reactivelock/consumers/*Test' -Dsurefire.failIfNoSpecifiedTests=false
