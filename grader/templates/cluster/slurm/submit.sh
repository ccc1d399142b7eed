#!/usr/bin/env bash
# Submits all jobs. To make only some shards, and to merge them with those that are there, name
# them: submit.sh 2,5-7
# With --wait before that, it ends when the last job does.
set -euo pipefail
wait=()
if [[ ${1:-} == --wait ]]; then
    wait=(--wait)
    shift
fi
cd "$(dirname "$0")"
of=$(source settings.sh && echo "$shards")
which=${1:-1-$of}
chosen=()
for range in ${which//,/ }; do
    if [[ ! $which =~ ^[0-9,-]+$ || ! $range =~ ^([1-9][0-9]*)(-([1-9][0-9]*))?$ ]] ||
        ((BASH_REMATCH[1] > ${BASH_REMATCH[3]:-$of} || ${BASH_REMATCH[3]:-1} > of)); then
        echo "error: \"$which\" is not a valid list of shards." \
            "Use numbers from 1 to $of, in the form 2,5-7" >&2
        exit 2
    fi
    chosen+=($(seq "${BASH_REMATCH[1]}" "${BASH_REMATCH[3]:-${BASH_REMATCH[1]}}"))
done
if [[ -z ${chosen[*]-} ]]; then
    echo "error: the list of shards is empty. Use numbers from 1 to $of, in the form 2,5-7" >&2
    exit 2
fi
{% if suffix %}
# What an earlier submission has found is not taken for what this one finds.
for shard in "${chosen[@]}"; do
    rm -f "part-$shard-of-$of{{ suffix }}"
done
(source settings.sh && rm -f {{ results }})
{% endif %}

submit() {
    local id
    id=$(sbatch --parsable --kill-on-invalid-dep=yes "$@")
    # Where there are several clusters, the name of one follows.
    echo "${id%%;*}"
}
build=$(submit build.sh)
shards=$(submit --dependency="afterok:$build" --array="$which" shard.sh)
echo "Job $build builds the code, job $shards runs the shards, and a third job merges the results."
echo "Do not change the submission until all shards have finished."
echo "Run \`squeue --me\` to see the status of the jobs. The jobs write their output to $PWD/*.log"
submit "${wait[@]}" --dependency="afterok:$build,afterany:$shards" merge.sh > /dev/null
