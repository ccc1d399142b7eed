#!/usr/bin/env bash
# Makes the image of the autograder, once. The base image is an Ubuntu or a Debian.
set -euo pipefail

root=${AUTOGRADER_ROOT:-/autograder}
grader=$root/toolkit/target/release/grader
bash "$root/source/install.sh" "$root/toolkit"
# What apt has downloaded would stay in the image. On somebody's own machine, it may stay.
if [[ ! -v AUTOGRADER_ROOT ]]; then
    apt-get clean
    rm -rf /var/lib/apt/lists/*
fi

# Whether it works here shows now, and not with the first submission.
{% if go_tests %}
cd "$root/source/check"
"$grader" run --config grader.toml
{% else %}
warm=$(mktemp -d)
(cd "$warm" && "$grader" list --quiet --config "$root/source/grader.toml" >/dev/null)
{% if starter %}
cd "$root/source"
"$grader" new {{ starter }} "$warm/warm"
"$grader" list --submission "$warm/warm" > "$root/source/tests.txt"
{% endif %}
rm -rf "$warm"
{% endif %}
