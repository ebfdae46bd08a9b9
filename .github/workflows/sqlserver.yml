# The build has no SQL Server. This job runs the contracts of the backend and the guard on Microsoft's container.
name: sqlserver

on:
  schedule:
    - cron: '47 1 * * *'
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}

jobs:
  contracts:
    name: SQL Server ${{ matrix.version }}, READ_COMMITTED_SNAPSHOT ${{ matrix.snapshot }}
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    strategy:
      fail-fast: false
      matrix:
        version: ['2019', '2022']
        snapshot: ['OFF', 'ON']
    env:
      REACTIVELOCK_SQLSERVER: r2dbc:mssql://sa:Only-for-tests-1@127.0.0.1:1433/locks
    services:
      sqlserver:
        image: mcr.microsoft.com/mssql/server:${{ matrix.version }}-latest
        env:
          ACCEPT_EULA: 'Y'
          MSSQL_PID: Developer
          MSSQL_SA_PASSWORD: Only-for-tests-1
          SQLCMDPASSWORD: Only-for-tests-1
        ports:
          - 1433:1433
        options: >-
          --health-cmd "/opt/mssql-tools18/bin/sqlcmd -C -b -U sa -Q 'SELECT 1'"
          --health-interval 10s --health-retries 30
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
      - name: Create the database
        run: |
          for sql in 'CREATE DATABASE locks' 'ALTER DATABASE locks SET READ_COMMITTED_SNAPSHOT ${{ matrix.snapshot }}'; do
            docker exec ${{ job.services.sqlserver.id }} /opt/mssql-tools18/bin/sqlcmd -C -b -U sa -Q "$sql"
          done
      - name: Run the contracts
        run: >-
          ./mvnw --batch-mode --fail-at-end -pl reactive-lock/backends/sqlserver,fencing-guard/sqlserver -am test
          -Dtest=SqlServerContractTest,SqlServerFencingGuardTest -Dsurefire.failIfNoSpecifiedTests=false
          -Dstale.writes=20000
      - name: Fail if a contract was skipped
        shell: python
        run: |
          import glob
          from xml.etree import ElementTree
          for contract in ('SqlServerContractTest', 'SqlServerFencingGuardTest'):
              reports = glob.glob(f'**/sqlserver/target/surefire-reports/TEST-*.{contract}*.xml', recursive=True)
              cases = [case for report in reports for case in ElementTree.parse(report).iter('testcase')]
              skipped = [case.get('name') for case in cases if case.find('skipped') is not None]
              assert cases and not skipped, f'{contract}: {len(cases)} tests, skipped: {skipped}'
      - if: always()
        uses: actions/upload-artifact@043fb46d1a93c77aae656e7c1c64a875d1fc6a0a # v7.0.1
        with:
          name: sqlserver-${{ matrix.version }}-${{ matrix.snapshot }}
          path: '**/sqlserver/target/surefire-reports/'
          retention-days: 30
