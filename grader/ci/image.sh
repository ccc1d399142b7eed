#!/usr/bin/env bash
# Usage: image.sh ARCHIVE
#
# Installs a release archive, its Rust and the GitLab template's script in the container image. See
# .ci/Containerfile.
set -euo pipefail

archive=$(realpath "$1")
toolkit=$(realpath "$(dirname "$0")/../..")
scratch=$(mktemp -d)
# shellcheck source=grader/build/install-functions.sh
source "$toolkit/grader/build/install-functions.sh"

checksum=$(cut -d ' ' -f 1 "$archive.sha256")
unpack_release "file://$archive" "$checksum" /opt/grader "run .ci/release again"
add_rust "$(</opt/grader/RUST_VERSION)"
add_linters
ln -s /opt/grader/grader /usr/local/bin
install "$toolkit/grader/ci/grade.sh" /usr/local/bin
rm -rf "$scratch" /var/lib/apt/lists/*
