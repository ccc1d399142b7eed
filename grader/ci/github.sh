#!/usr/bin/env bash
# Usage: github.sh download|build|grade
#
# The steps of the GitHub Action. See action.yml at the top of this repository.
set -euo pipefail

toolkit=$(cd "$(dirname "$0")/../.." && pwd)
installed=$RUNNER_TEMP/grader
# shellcheck source=grader/build/install-functions.sh
source "$toolkit/grader/build/install-functions.sh"

# Moves to a temporary folder, so that no file of a submission selects settings or a toolchain.
enter_scratch() {
    scratch=$(mktemp -d "$RUNNER_TEMP/grader-XXXXXX")
    trap 'rm -rf "$scratch"' EXIT
    cd "$scratch"
}

workspace_key() { sed -n "s/^$1 = \"\(.*\)\".*/\1/p" "$toolkit/Cargo.toml" | head -n 1; }

# Prints the checksum of the release archive at the URL $1. Prints nothing if there is no release.
published_checksum() {
    fetch "$1.sha256" checksum >&2 || return 0
    # A private server answers with its login page.
    sed -nE 's/^([0-9a-f]{64}) .*/\1/p' checksum
}

# Succeeds if the `grader` in the folder $1 was built from the same commit as this checkout. GitHub
# downloads an action with `git archive`, which writes the commit into the file COMMIT.
has_same_commit() {
    [[ $("$1/grader" --version) == *"($(head -c 12 "$toolkit/grader/COMMIT"))" ]]
}

# Prints a hash of everything that a `grader` built from this checkout depends on.
build_hash() {
    {
        tar --create --directory "$toolkit" --exclude .git --exclude ./target --sort=name \
            --mtime=@0 --owner=0 --group=0 --numeric-owner .
        rustc --version --verbose
        getconf GNU_LIBC_VERSION
    } | sha256sum | cut -d ' ' -f 1
}

# Installs the release that was built from this checkout, and its Rust. If there is no such release,
# installs the Rust for a build, and sets the step's output `cache-key`.
download() {
    [[ $(uname) == Linux ]] || fail "grader runs only on Linux. Use \`runs-on: ubuntu-latest\`"
    local version url checksum
    enter_scratch
    rm -rf "$installed"
    version=$(workspace_key version)
    url=$GITHUB_SERVER_URL/$ACTION_REPOSITORY/releases/download/v$version
    url+=/grader-$version-$(uname -m)-linux.tar.gz
    # The repository is empty for an action that a workflow names by its path.
    checksum=${ACTION_REPOSITORY:+$(published_checksum "$url")}
    if [[ -n $checksum ]]; then
        unpack_release "$url" "$checksum" release "run the job again, or use another version"
    fi
    if [[ -n $checksum ]] && has_same_commit release; then
        echo "Installed $(release/grader --version) from $url"
        install -D release/grader "$installed/grader"
        add_rust "$(<release/RUST_VERSION)"
    else
        echo "There is no release of this commit, so grader is built from source, or restored" \
            "from the cache"
        add_rust "$(workspace_key rust-version)"
        echo "cache-key=grader-$(build_hash)" >>"$GITHUB_OUTPUT"
    fi
    add_linters
    echo "$installed" >>"$GITHUB_PATH"
    [[ -z ${RUSTUP_TOOLCHAIN-} ]] || echo "RUSTUP_TOOLCHAIN=$RUSTUP_TOOLCHAIN" >>"$GITHUB_ENV"
}

# Builds a `grader` that contains its judge and its compiled crates, as the `grader` of a release
# does. That file works without this checkout, which contains the reference solutions.
build() {
    enter_scratch
    unset "${!GRADER_@}" CARGO_TARGET_DIR
    cargo install --locked --path "$toolkit/grader" --root "$scratch" --target-dir "$scratch/target"
    install -D "$toolkit/grader/build/optimized.toml" data/.cargo/config.toml
    mkdir -p "$installed" empty
    cd empty
    # The cache compresses the file.
    XDG_DATA_HOME=$scratch/data XDG_CACHE_HOME=$scratch/cache \
        ../bin/grader toolkit pack --store --config /dev/null "$installed/grader"
}

# Grades the submission, and sets the step's output `report`.
grade() {
    local name report
    name=$(basename "$(realpath -m -- "${GRADE_INPUT_SUBMISSION:-.}")")
    name=${name//[^[:alnum:]]/-}
    # The file's name becomes the name of the artifact, which must be unique in the workflow run.
    report=$(mktemp --dry-run "$RUNNER_TEMP/report-${name:0:50}-XXXXXX.html")
    echo "report=$report" >>"$GITHUB_OUTPUT"
    exec bash "$toolkit/grader/ci/grade.sh" --github --html "$report"
}

"$1"
