#!/usr/bin/env bash
# Usage: install.sh FOLDER{{ " REPOSITORY" if copy else "" }}
#
# Installs grader {{ version }} as FOLDER/target/release/grader.
# It adds what the lab needs to a Debian or an Ubuntu, so it is meant for containers and CI.
# `grader setup` renews this file. Put steps of your own where it is called.
# The next line starts it again without Windows's line ends, and so must end in a comment.
[[ -v BASH_EXECUTION_STRING ]] || exec bash -c "$(tr -d '\r' <"$0")" "$0" "$@" #
set -euo pipefail

archive=$(realpath "$(dirname "$0")")/{{ archive }}
toolkit=$(realpath -m "${1:?pass the folder to install the grader in as the first argument}")
{% if copy %}
repository=$(realpath "${2:?pass the path of the student repository as the second argument}")
{% endif %}
grader=$toolkit/target/release/grader
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT
# No file of the lab may choose settings or a toolchain.
cd "$scratch"

fail() {
    echo "error: $*" >&2
    exit 1
}

as_root() {
    if ((EUID == 0)); then
        "$@"
    elif command -v sudo >/dev/null; then
        sudo --preserve-env "$@"
    else
        fail "\`$*\` must run as root, but sudo is not installed. Run this script once as root"
    fi
}

# Installs Debian's packages.
add() {
    as_root apt-get update -qq ||
        fail "\`apt-get update\` could not fetch the package lists. Check the network connection"
    DEBIAN_FRONTEND=noninteractive as_root apt-get install -y -qq --no-install-recommends "$@"
}

# Whether the program $1 is there in the version $2 or a later one.
has() {
    local version
    version=$("$1" --version 2>/dev/null) && [[ $version =~ [0-9][0-9.]* ]] &&
        printf '%s\n' "$2" "${BASH_REMATCH[0]}" | sort --check=quiet --version-sort
}

starts() { bash "$toolkit/grader/build/starts.sh" "$1"; }

add_rust() {
    local rust={{ rust_version }}
    command -v cc >/dev/null || add ca-certificates gcc libc6-dev
    if ! command -v rustup >/dev/null; then
        if has rustc "$rust"; then return; fi
        # Older distributions do not have Rust's installer; there it comes from its makers.
        if ! add ca-certificates rustup; then
            add ca-certificates curl
            curl --proto '=https' --tlsv1.2 -sSf https://sh.rustup.rs |
                sh -s -- -y --no-modify-path --default-toolchain none
            as_root ln -sf ~/.cargo/bin/* /usr/local/bin
        fi
    fi
    if [[ $(rustc --version 2>/dev/null) != "rustc $rust"[.\ ]* ]]; then
        # Without the documentation, which is larger than all the rest.
        rustup toolchain install "$rust" --profile minimal
        rustup default "$rust"
    fi
{% if rust %}
    cargo clippy --version >/dev/null 2>&1 || rustup component add clippy rustfmt
{% endif %}
}
{% if downloads %}

# Takes the prebuilt grader from the release archive at the address $1, which has the checksum $2.
download() {
    local release=$scratch/release.tar.gz found
    local remedy="the instructor must correct [download] in the settings and run \`grader setup\`"
    command -v curl >/dev/null || add ca-certificates curl
    curl --globoff --fail --silent --show-error --location --retry 3 --output "$release" "$1" ||
        fail "cannot download $1. Check the network connection. If the network works, $remedy"
    found=$(sha256sum <"$release")
    [[ $found == "$2 "* ]] ||
        fail "the file at $1 has the checksum ${found%% *}, but $2 was expected." \
            "To fix this, $remedy"
    tar xzf "$release" -C "$scratch" --strip-components=1 --no-same-owner ||
        fail "the file at $1 is not a release archive of the grader. To fix this, $remedy"
    starts "$scratch/grader" ||
        fail "the archive at $1 contains no grader that runs on this machine ($(uname -m))." \
            "To fix this, $remedy"
    found=$("$scratch/grader" --version)
    [[ $found == "grader {{ version }}" ]] ||
        fail "the archive at $1 contains $found, but the lab needs grader {{ version }}." \
            "To fix this, $remedy"
    install -D "$scratch/grader" "$toolkit/bin/grader"
}
{% endif %}
{% if debian %}

has {{ debian.program }} {{ debian.oldest }} || add {{ debian.packages }}
{% endif %}

# CI keeps the folder from one job to the next. The mark says what was installed in it.
[[ -f $archive ]] || fail "the file $archive is missing. Run \`grader setup\` to recreate it"
mark=$(cat - "$archive" <<<"$BASH_EXECUTION_STRING" | sha256sum)
is_new=false
if [[ ! -x $grader || $(cat "$toolkit/installed" 2>/dev/null) != "$mark" ]]; then
    is_new=true
{% if copy %}
    # This platform has no room for the prebuilt grader, but the student's repository has it.
    # The checksum shows that it is the course's.
    for copy in "$repository"/{.devcontainer/toolkit,ci/grader}.tar.gz; do
        if [[ -f $copy && $(sha256sum <"$copy") == "{{ copy }} "* ]]; then
            archive=$copy
        fi
    done
{% endif %}
    mkdir -p "$toolkit"
    rm -f "$toolkit"/{installed,compiled}
    tar xzf "$archive" -C "$toolkit" --touch --no-same-owner ||
        fail "the file $archive is damaged. Run \`grader setup\` to recreate it"
{% if downloads %}
    case $(uname -m) in
{% for it in downloads %}
    {{ it.processor }}) download {{ it.url }} {{ it.sha256 }} ;;
{% endfor %}
    esac
{% endif %}
    if ! starts "$toolkit/bin/grader"; then
        echo "note: there is no prebuilt grader for $(uname -m)." \
            "Compiling the grader from source takes several minutes"
{% if not optimized %}
        echo "note: to get an optimized grader, the instructor can specify a release archive" \
            "under [download] in the settings"
{% endif %}
        touch "$toolkit/compiled"
    fi
{% if optimized %}
    # This build is made once, for all submissions.
    install -D "$toolkit/grader/build/optimized.toml" "$toolkit/.cargo/config.toml"
{% endif %}
fi

{% if rust %}
add_rust
{% elif go_tests %}
if $is_new && [[ -e $toolkit/compiled ]]; then add_rust; fi
{% else %}
# A grader that is not prebuilt asks cargo for its judge in each call.
if [[ -e $toolkit/compiled ]]; then add_rust; fi
{% endif %}
if $is_new; then bash "$toolkit/grader/build/all.sh" {{ part }}; fi
{% if go %}

# Every machine gets the same Go, since a seed gives another run with another version.
if [[ $(GOTOOLCHAIN=local go version 2>/dev/null) != "go version go{{ go }} "* ]]; then
    as_root sh -c 'python3 -m pip --version >/dev/null 2>&1' || add ca-certificates python3-pip
    go=$(as_root env XDG_DATA_HOME=/usr/local/share "$grader" go install)
    as_root ln -sf "$go"/bin/{go,gofmt} /usr/local/bin
fi
{% endif %}
{% if go_tests %}

# Plugins and --race need a C compiler.
command -v cc >/dev/null || add gcc libc6-dev
# Compiles Go's own library now, so that the first `grader run` takes seconds.
if $is_new; then
    mkdir "$scratch/check"
    echo 'module check' >"$scratch/check/go.mod"
    echo 'package check' >"$scratch/check/check.go"
    echo 'package check; import "testing"; func TestGo(*testing.T) {}' >"$scratch/check/a_test.go"
    "$grader" run --quiet --config /dev/null --history "$scratch/history" \
        --submission "$scratch/check" --tests "$scratch/check"
fi
{% endif %}
echo "$mark" >"$toolkit/installed"
