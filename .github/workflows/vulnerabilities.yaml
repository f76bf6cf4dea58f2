name: vulnerabilities
on:
  push: {branches: [main]}
  pull_request:
  schedule: [{cron: '43 2 * * 1'}] # new ones are found in old code, too
permissions: {contents: read}
jobs:
  govulncheck:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
      - run: make vulncheck
