#!/usr/bin/env bash
# Usage: starts.sh COMMAND
#
# Succeeds if the prebuilt COMMAND is for this processor and starts. To start is not enough: Docker
# on a Mac emulates a static program of another processor, but not its judge or its sandbox.
shell=$(command -v sh)
# An ELF file begins with 4 fixed bytes, and names its processor in bytes 18 and 19.
if cmp -s -n 4 "$1" "$shell" && ! cmp -s -i 18 -n 2 "$1" "$shell"; then exit 1; fi
"$1" --version >/dev/null 2>&1
