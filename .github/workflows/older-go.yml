# Our tests of Go on each earlier version that is supported; see .ci/older-go.
name: older-go
on:
  schedule:
    - cron: "47 2 * * 0"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  older-go:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
      - run: .ci/older-go
