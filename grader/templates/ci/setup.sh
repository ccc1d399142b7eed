#!/usr/bin/env bash
# Makes the image of the autograder: installs the grader and what it needs, once. The base image is
# an Ubuntu or a Debian.
set -euo pipefail

root=${AUTOGRADER_ROOT:-/autograder}
rust={{ rust_version }}

# What the image has may be older than the toolkit needs.
is_new_enough() {
    printf 'rustc %s\n%s\n' "$rust" "$(rustc --version)" | sort --check=quiet --version-sort
}

apt-get update
apt-get install -y --no-install-recommends \
    ca-certificates curl gcc libc6-dev{% if packages %} {{ packages }}{% endif %}

{% if install %}
{{ install }}
{% endif %}

mkdir -p "$root/toolkit"
tar xzf "$root/source/toolkit.tar.gz" -C "$root/toolkit"
grader=$root/toolkit/target/release/grader
needs_rust=true
{% if go %}
# A packaged grader sends itself along. It does not start on another kind of processor.
if "$root/toolkit/bin/grader" --version 2>/dev/null; then
    install -D "$root/toolkit/bin/grader" "$grader"
    needs_rust=false
fi
{% endif %}

if $needs_rust && ! is_new_enough; then
    # Older distributions do not have Rust's installer; there it comes from its makers.
    if ! command -v rustup && ! apt-get install -y --no-install-recommends rustup; then
        curl --proto '=https' --tlsv1.2 -sSf https://sh.rustup.rs |
            sh -s -- -y --no-modify-path --default-toolchain none
        # Where whoever runs the autograder finds them.
        ln -sf ~/.cargo/bin/* /usr/local/bin
    fi
    # Without the documentation, which is larger than all the rest.
    rustup toolchain install "$rust" --profile minimal --component clippy --component rustfmt
    rustup default "$rust"
fi
# What was downloaded for that would stay in the image.
apt-get clean
rm -rf /var/lib/apt/lists/*

# This build is made once, for all submissions.
install -D "$root/toolkit/grader/build/optimized.toml" "$root/toolkit/.cargo/config.toml"
{% if go %}
if $needs_rust; then
    # What the grader is built from would stay in the image, too.
    build=$(mktemp -d)
    cargo build --release --target-dir "$build" --config "$root/toolkit/.cargo/config.toml" \
        --manifest-path "$root/toolkit/Cargo.toml" --package grader
    install -D "$build/release/grader" "$grader"
    rm -rf "$build"
fi

# Whether it works here shows now, and not with the first submission.
export XDG_DATA_HOME=$root/data
"$grader" go install
cd "$root/source/check"
"$grader" run --config grader.toml
{% else %}
bash "$root/toolkit/grader/build/all.sh" node

# Whether it works here shows now, and not with the first submission.
warm=$(mktemp -d)
(cd "$warm" && "$grader" list --config "$root/source/grader.toml" >/dev/null)
cd "$root/source"
"$grader" new {{ lab }} "$warm/warm"
"$grader" list --submission "$warm/warm" > "$root/source/tests.txt"
rm -rf "$warm"
{% endif %}
