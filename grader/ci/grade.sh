#!/usr/bin/env bash
# Usage: grade.sh OPTION...
#
# Calls `grader run` with the inputs of the GitHub Action or the GitLab template. An input such as
# `count` arrives in the variable GRADE_INPUT_COUNT, and becomes GRADER_COUNT. An empty input leaves
# the choice to the job's own variables and to the settings file.
set -euo pipefail

for input in "${!GRADE_INPUT_@}"; do
    [[ -z ${!input} ]] || export "GRADER_${input#GRADE_INPUT_}=${!input}"
done
# With `exec`, `grader` receives the signal that cancels the job.
exec grader run "$@"
