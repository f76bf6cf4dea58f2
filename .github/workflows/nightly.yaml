name: nightly
on:
  schedule: [{cron: '17 1 * * *'}]
  workflow_dispatch:
permissions: {contents: read}
jobs:
  # A hosted job ends after six hours, so each job takes a part of the tests.
  tests:
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    strategy:
      fail-fast: false
      matrix:
        part:
          - ./alerts/... ./checker/... ./cmd/... ./probe/... ./proxmox/...
          - ./internal/...
          - -skip "TestCells|TestFaults" ./corosync/...
          - -run TestCells ./corosync/lab/proof
          - -run TestFaults ./corosync/lab/proof
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with: {fetch-depth: 0} # the tests build earlier releases from the history
      - run: sudo env "PATH=$PATH" CI=true make nightly PART='${{ matrix.part }}' # real Corosync daemons need root
  race:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with: {fetch-depth: 0}
      - run: sudo env "PATH=$PATH" CI=true make deps race
  fuzz:
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
      - run: make fuzz FUZZTIME=5m
