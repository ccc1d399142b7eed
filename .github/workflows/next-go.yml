# Our tests of Go on each later version that is supported; see .ci/next-go.
name: next-go
on:
  schedule:
    - cron: "47 2 * * 0"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  next-go:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
      - run: .ci/next-go
