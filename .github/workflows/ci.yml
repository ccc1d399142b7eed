# What must hold before a change lands, from nothing: see .ci/run.
name: ci
on:
  push:
    branches: [main]
  pull_request:
concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: true
permissions:
  contents: read
jobs:
  all:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with: {node-version: "26"}
      - run: .ci/run
  book:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
      - run: cargo install mdbook@0.5.4 --locked --no-default-features --features search --debug
      - run: mdbook build
      - uses: actions/upload-artifact@v7
        with:
          name: book
          path: target/book
