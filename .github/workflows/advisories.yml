# Known vulnerabilities of dependencies. They appear without a commit, so this is not in .ci/run.
name: advisories
on:
  schedule:
    - cron: "27 2 * * 0"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  advisories:
    runs-on: ubuntu-latest
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@v7
      - run: cargo install --locked --debug cargo-deny@0.19.0
      - run: cargo deny --locked check advisories
