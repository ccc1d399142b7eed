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

{{ functions }}
# Makes the lab's Rust the default of this machine.
set_up_rust() {
    add_rust {{ rust_version }}
    [[ ${RUSTUP_TOOLCHAIN-} != "{{ rust_version }}" ]] || rustup default "$RUSTUP_TOOLCHAIN"
{% if rust %}
    add_linters
{% endif %}
}
{% if downloads %}

# Takes the prebuilt grader from the release archive at the address $1, which has the checksum $2.
download() {
    local remedy="the instructor must correct [download] in the settings and run \`grader setup\`"
    local found
    unpack_release "$1" "$2" release "$remedy"
    found=$(release/grader --version)
    [[ $found == "grader {{ version }}" ]] ||
        fail "the archive at $1 contains $found, but the lab needs grader {{ version }}." \
            "To fix this, $remedy"
    install -D release/grader "$toolkit/bin/grader"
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
set_up_rust
{% elif go_tests %}
if $is_new && [[ -e $toolkit/compiled ]]; then set_up_rust; fi
{% else %}
# A grader that is not prebuilt asks cargo for its judge in each call.
if [[ -e $toolkit/compiled ]]; then set_up_rust; fi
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
