#!/usr/bin/env bash
# Makes one shard: the one with the number of the task. Tests that fail are no failure here.
#SBATCH --job-name=grader-shard
#SBATCH --output=shard-%a.log
#SBATCH --open-mode=append
#SBATCH --cpus-per-task=4
# Each core makes a run at a time, and no run may take more than this.
#SBATCH --mem-per-cpu=2G
# In minutes.
#SBATCH --time={{ minutes }}
# If the node fails, or another job takes its place, Slurm starts the task again.
#SBATCH --requeue
source settings.sh
shard=$SLURM_ARRAY_TASK_ID

part=$here/part-$shard-of-$shards{{ suffix }}

{% if suffix %}
# If the node only seemed to fail, its task still writes to the old file. This makes a new one.
rm -f "$part"
{% else %}
# A task that is started again continues where it stopped.
{% endif %}
"${grader[@]}" "${command[@]}" --shard "$shard/$shards" {{ option }} "$part"
code=$?

# Killed (137), or the node lacks something (97): try another node, but not for ever.
if [[ $code == 137 || $code == 97 ]] && ((${SLURM_RESTART_COUNT:-0} < 3)); then
    # Not SLURM_JOB_ID: one task shares it with the array, and would requeue all tasks.
    scontrol requeue "${SLURM_ARRAY_JOB_ID}_$shard"
fi
exit "$code"
