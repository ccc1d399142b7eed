# Builds and tries the release archive and the image for each processor. A release calls it. It also
# runs weekly, since a new Rust appears without a commit.
name: archive
on:
  schedule:
    - cron: "7 3 * * 0"
  workflow_call:
  workflow_dispatch:
permissions:
  contents: read
jobs:
  archive:
    strategy:
      fail-fast: false
      matrix:
        include:
          - {runner: ubuntu-24.04, processor: x86_64}
          - {runner: ubuntu-24.04-arm, processor: aarch64}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-go@v7
        with: {go-version: "1.27", cache: false}
      - uses: actions/setup-java@v6
        with: {distribution: temurin, java-version: "17"}
      - name: install the oldest Rust that the toolkit works with
        run: |
          rust=$(sed -n 's/^rust-version = "\(.*\)"/\1/p' Cargo.toml)
          rustup toolchain install "$rust" --profile minimal --component clippy,rustfmt
          echo "RUSTUP_TOOLCHAIN=$rust" >>"$GITHUB_ENV"
      # A judge that is linked to the runner's C library would not start on older systems.
      - name: build the release archive on Debian 12
        run: |
          docker run --rm --volume "$PWD:/clone" --workdir /clone \
            "rust:$RUSTUP_TOOLCHAIN-bookworm" sh -ec '
              apt-get update && apt-get install -y --no-install-recommends musl python3
              git config --global safe.directory /clone
              .ci/release
              chown -R --reference=. dist target'
      - run: .ci/test-archive dist/grader-*-linux.tar.gz
      - uses: actions/setup-node@v7
        with: {node-version: "26"}
      - run: .ci/test-action dist/grader-*-linux.tar.gz
      - run: .ci/newest-rust dist/grader-*-linux.tar.gz
      - name: execute the dev containers, workflows and autograders
        run: |
          sudo apt-get update
          sudo apt-get install -y buildah debootstrap debian-archive-keyring python3-yaml
          sudo env "PATH=$PATH" "HOME=$HOME" "RUSTUP_TOOLCHAIN=$RUSTUP_TOOLCHAIN" \
            .ci/test-handouts dist/grader-*-linux.tar.gz
      - run: .ci/image
      - uses: actions/upload-artifact@v7
        with:
          name: dist-${{ matrix.processor }}
          path: dist
          retention-days: 7
