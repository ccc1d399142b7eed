#!/usr/bin/env bash
# Builds the command, and what all submissions are linked with, so that grading takes seconds. For
# machines that keep what was built: it goes to target/release in the toolkit's folder.
#
# A packaged command brings its judge, so an argument can narrow what is built for it:
#
#   all.sh node      only what submissions in Rust are linked with
#   all.sh nothing   for servers in other languages
set -euo pipefail
cd "$(dirname "$0")/../.."

# Lets the command unpack or build its judge, and note that this has all labs.
finish() {
    local grader=$PWD/target/release/grader empty
    empty=$(mktemp -d)
    (cd "$empty" && "$grader" list >/dev/null)
    rm -r "$empty"
}

# A packaged grader sends itself along. It does not start on another kind of processor.
if bin/grader --version 2>/dev/null; then
    build=(cargo build --release --target-dir target --package submission-deps)
    case ${1-} in
    nothing) ;;
    node) "${build[@]}" --package node --package shared-features ;;
    *) "${build[@]}" --package harness ;;
    esac
    mkdir -p target/release
    mv bin/grader target/release/grader
    finish
    exit
fi

cargo build --release --target-dir target \
    --package grader --package submission-deps --package harness

# What only the command is made of is of no use afterwards.
crates() {
    cargo tree --quiet --edges normal,build --prefix none --format '{p}' "$@" |
        cut -d' ' -f1 | sort -u
}
alone=()
for crate in $(comm -23 <(crates --package grader --no-default-features) \
    <(crates --package submission-deps --package harness)); do
    alone+=(--package "$crate")
done
mv target/release/grader target/grader.kept
cargo clean --release --target-dir target "${alone[@]}"
mv target/grader.kept target/release/grader
finish
