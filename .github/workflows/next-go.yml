# Our changes to Go's runtime on the next version of Go; see .ci/next-go.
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
    timeout-minutes: 40
    steps:
      - uses: actions/checkout@v4
      - run: .ci/next-go
