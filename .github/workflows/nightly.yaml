name: nightly
on:
  schedule: [{cron: '17 1 * * *'}]
  workflow_dispatch:
permissions: {contents: read}
jobs:
  tests:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with: {fetch-depth: 0} # the tests build earlier releases from the history
      - run: sudo env "PATH=$PATH" CI=true make nightly # real Corosync daemons need root
