#!/usr/bin/env bash
# Builds the command, and what all submissions are linked with, so that grading takes seconds. For
# machines that keep what was built: it goes to target/release in the toolkit's folder.
#
# A prebuilt grader brings its judge, so an argument can narrow what is built for it:
#
#   all.sh node      only what submissions in Rust are linked with
#   all.sh nothing   for servers in other languages
#   all.sh command   for a course in Go, which needs no judge, prebuilt or not
set -euo pipefail
cd "$(dirname "$0")/../.."

# The lock file also lists crates that only the toolkit's tests need, which `--locked` refuses.
# `cargo update --workspace` takes them out, and keeps the versions of all others.
build() {
    cargo update --quiet --workspace
    cargo build --locked --release --target-dir target "$@"
}

# Calls the command where no settings file counts.
grader() {
    local command=$PWD/target/release/grader empty
    empty=$(mktemp -d)
    (cd "$empty" && "$command" "$@")
    rm -r "$empty"
}

# Lets the command unpack or build its judge, and note that this has all labs.
finish() { grader list --quiet >/dev/null; }

# A prebuilt grader sends itself along.
if bash grader/build/starts.sh bin/grader; then
    mkdir -p target/release
    mv bin/grader target/release/grader
    # That compiles nothing if it has brought crates for this compiler.
    case ${1-} in
    nothing | command) ;;
    node) grader toolkit build ;;
    *) grader toolkit build --suites ;;
    esac
    [[ ${1-} == command ]] || finish
    exit
fi

if [[ ${1-} == command ]]; then
    build --package grader
    mv target/release/grader target/grader.kept
    rm -r target/release
    mkdir target/release
    mv target/grader.kept target/release/grader
    exit
fi

build --package grader --package submission-deps --package harness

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
