#!/usr/bin/env bash
# Builds the code that all shards need. `grader class --no-run` builds only if it also gets --shard.
# The number of the shard does not matter.
source "${0%/*}/settings.sh"

# Code 124 means that a class has open questions. The shards can still run.
"${grader[@]}" "${command[@]}" --no-run --shard 1/2 || (($? == 124))
