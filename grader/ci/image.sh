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

# Unpacks the judge and all libraries. Every user of the container may use and extend these files.
install -D -m 644 "$toolkit/grader/build/optimized.toml" "$XDG_DATA_HOME/.cargo/config.toml"
grader toolkit build --suites
chmod -R a+rwX "$XDG_DATA_HOME" "$XDG_CACHE_HOME"
rm -rf "$scratch" /var/lib/apt/lists/*
