# shellcheck shell=bash disable=SC2154,SC2034
# The functions that install `grader` and Rust. The generated install scripts, the GitHub Action and
# the container image all use them. The caller sets these variables:
#
#   toolkit   the folder that contains grader/build/starts.sh
#   scratch   a temporary folder

fail() {
    echo "error: $*" >&2
    exit 1
}

as_root() {
    # Ubuntu's sudo-rs ignores `--preserve-env` unless the option has a list of variables.
    local kept=(DEBIAN_FRONTEND {http,https,no}_proxy {HTTP,HTTPS,NO}_PROXY "${!PIP_@}" "${!SSL_@}")
    if ((EUID == 0)); then
        "$@"
    elif command -v sudo >/dev/null; then
        sudo --preserve-env="$(IFS=, && echo "${kept[*]}")" "$@"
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

# Usage: add_rust VERSION
# If `rustc` has another version, installs this version and exports RUSTUP_TOOLCHAIN to select it.
add_rust() {
    command -v cc >/dev/null || add ca-certificates gcc libc6-dev
    if ! command -v rustup >/dev/null; then
        if has rustc "$1"; then return; fi
        # Older distributions do not have Rust's installer; there it comes from its makers.
        if ! add ca-certificates rustup; then
            add ca-certificates curl
            curl --proto '=https' --tlsv1.2 -sSf https://sh.rustup.rs |
                sh -s -- -y --no-modify-path --default-toolchain none
            as_root ln -sf ~/.cargo/bin/* /usr/local/bin
        fi
    fi
    if [[ $(rustc --version 2>/dev/null) != "rustc $1"[.\ ]* ]]; then
        # Without the documentation, which is larger than all the rest.
        rustup toolchain install "$1" --profile minimal
        export RUSTUP_TOOLCHAIN=$1
    fi
}

# Installs the tools of the suite `style`.
add_linters() { cargo clippy --version >/dev/null 2>&1 || rustup component add clippy rustfmt; }

# Usage: fetch URL FILE
fetch() {
    command -v curl >/dev/null || add ca-certificates curl
    curl --globoff --fail --silent --show-error --location --retry 3 --output "$2" "$1"
}

# Usage: unpack_release URL SHA256 FOLDER REMEDY
# Downloads a release archive, checks it, and unpacks it into FOLDER. An error message ends with
# REMEDY.
unpack_release() {
    local url=$1 expected=$2 folder=$3 remedy=$4 release=$scratch/release.tar.gz found
    fetch "$url" "$release" ||
        fail "cannot download $url. Check the network connection. If the network works, $remedy"
    found=$(sha256sum <"$release")
    [[ $found == "$expected "* ]] ||
        fail "the file at $url has the checksum ${found%% *}, but $expected was expected." \
            "To fix this, $remedy"
    mkdir -p "$folder"
    tar xzf "$release" -C "$folder" --strip-components=1 --no-same-owner ||
        fail "the file at $url is not a release archive of the grader. To fix this, $remedy"
    starts "$folder/grader" ||
        fail "the archive at $url contains no grader that runs on this machine ($(uname -m))." \
            "To fix this, $remedy"
}
