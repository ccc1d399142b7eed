# Grading on ARM64 under qemu, compared with x86-64; see .ci/arm64. A release calls it.
name: arm64
on:
  workflow_call:
  workflow_dispatch:
permissions:
  contents: read
jobs:
  arm64:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
      - name: install the Rust that the tests had, qemu and a linker for ARM64
        run: |
          rustup default "$(sed -n 's/^rust-version = "\(.*\)"/\1/p' Cargo.toml)"
          sudo apt-get update
          sudo apt-get install -y --no-install-recommends qemu-system-arm \
              gcc-aarch64-linux-gnu libc6-dev-arm64-cross cpio jq debian-archive-keyring
      - run: .ci/arm64
