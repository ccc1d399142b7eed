#!/usr/bin/env bash
# Builds what all shards need. A class builds with --no-run only as a shard, and any shard will do.
source "${0%/*}/settings.sh"

exec "${grader[@]}" "${command[@]}" --no-run --shard 1/2
