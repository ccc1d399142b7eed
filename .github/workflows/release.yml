# For a tag: the command as a static binary and as a container image for each processor, with
# checksums; see .ci/release and .ci/image. Nothing is uploaded before the tests have passed.
name: release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
jobs:
  tests:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    strategy:
      matrix:
        job: [quick, slow]
    steps:
      - uses: actions/checkout@v4
      - name: the tag is the workspace's version
        run: grep -Fx "version = \"${GITHUB_REF_NAME#v}\"" Cargo.toml
      - run: .ci/run ${{ matrix.job }}
  binary:
    needs: tests
    permissions:
      contents: write
    strategy:
      matrix:
        include:
          # The judge needs a C library as new as theirs. Gradescope's base image is 22.04.
          - {runner: ubuntu-22.04, processor: x86_64}
          - {runner: ubuntu-22.04-arm, processor: aarch64}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-go@v5
        with: {go-version: "1.25", cache: false}
      - uses: actions/setup-java@v4
        with: {distribution: temurin, java-version: "17"}
      - name: install the Rust that the tests had, and musl's notice
        run: |
          rustup default "$(sed -n 's/^rust-version = "\(.*\)"/\1/p' Cargo.toml)"
          sudo apt-get update && sudo apt-get install -y musl
      - run: .ci/release ${{ matrix.processor }}-unknown-linux-musl
      - run: .ci/test-package dist/grader-*-linux.tar.gz
      - name: attach the command to the release
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          gh release create "$GITHUB_REF_NAME" --verify-tag --generate-notes || true
          gh release upload "$GITHUB_REF_NAME" dist/*
      - run: .ci/image
      - name: attach the image
        env:
          GH_TOKEN: ${{ github.token }}
        run: gh release upload "$GITHUB_REF_NAME" dist/*-image.tar.gz*
