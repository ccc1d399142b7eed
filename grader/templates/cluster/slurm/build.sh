#!/usr/bin/env bash
# Builds the code that all shards need. The output goes to CARGO_TARGET_DIR or your home directory.
#SBATCH --job-name=grader-build
#SBATCH --output=build.log
#SBATCH --cpus-per-task=4
#SBATCH --mem=8G
#SBATCH --time=30
source settings.sh

"${grader[@]}" "${command[@]}" --no-run --shard "1/$shards"
code=$?
# Code 124 means that a class has open questions. The shards can still run.
((code != 124)) || code=0
if ((code)); then
    # No shard will run, so this code is the result of the whole command.
    echo "$code" > "$here/exit-code"
fi
exit "$code"
