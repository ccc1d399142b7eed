name: Lab grader
description: Runs the tests of a distributed-systems lab many times, and reports flaky tests.
branding: {icon: check-circle, color: green}

# grader/ci/gitlab.yml has the same inputs, and docs/ci.md describes them.
inputs:
  suite:
    description: The suites to run, separated by commas. By default, all suites of the lab run.
  count:
    description: The number of runs of each test. The default is 1.
  submission:
    description: The folder of the submission. The default is the root folder of the repository.
  config:
    description: The course's settings file.
  time-limit:
    description: The maximum time of a run, in simulated seconds.
  rpc-limit:
    description: The maximum number of RPCs in a run.
  seed:
    description: The base seed of all runs. By default, each job draws a new seed.
  fail-fast:
    description: With `true`, the job stops at the first failed run.
  deny-warnings:
    description: With `true`, a warning fails the job.

runs:
  using: composite
  steps:
    - name: Install the release
      id: download
      shell: bash
      run: bash "$GITHUB_ACTION_PATH/grader/ci/github.sh" download
      env:
        # In a composite action, this value is available only under `env`.
        ACTION_REPOSITORY: ${{ github.action_repository }}

    - name: Restore grader from the cache
      id: cache
      if: steps.download.outputs.cache-key
      uses: actions/cache/restore@v6
      with:
        path: ${{ runner.temp }}/grader
        key: ${{ steps.download.outputs.cache-key }}

    - name: Build grader
      id: build
      if: steps.download.outputs.cache-key && steps.cache.outputs.cache-hit != 'true'
      shell: bash
      run: bash "$GITHUB_ACTION_PATH/grader/ci/github.sh" build

    # This step comes before the grading, so that a job with failed tests also fills the cache.
    - name: Save grader in the cache
      if: steps.build.outcome == 'success'
      uses: actions/cache/save@v6
      with:
        path: ${{ runner.temp }}/grader
        key: ${{ steps.download.outputs.cache-key }}

    - name: Grade
      id: grade
      shell: bash
      run: exec bash "$GITHUB_ACTION_PATH/grader/ci/github.sh" grade
      # The inputs are passed as variables, so the shell never reads them as code.
      env:
        GRADE_INPUT_SUITE: ${{ inputs.suite }}
        GRADE_INPUT_COUNT: ${{ inputs.count }}
        GRADE_INPUT_SUBMISSION: ${{ inputs.submission }}
        GRADE_INPUT_CONFIG: ${{ inputs.config }}
        GRADE_INPUT_TIME_LIMIT: ${{ inputs.time-limit }}
        GRADE_INPUT_RPC_LIMIT: ${{ inputs.rpc-limit }}
        GRADE_INPUT_SEED: ${{ inputs.seed }}
        GRADE_INPUT_FAIL_FAST: ${{ inputs.fail-fast }}
        GRADE_INPUT_DENY_WARNINGS: ${{ inputs.deny-warnings }}

    - name: Upload the HTML report
      id: upload
      if: always() && steps.grade.outputs.report
      uses: actions/upload-artifact@v7
      with:
        path: ${{ steps.grade.outputs.report }}
        # A browser opens an artifact that is not zipped.
        archive: false
        if-no-files-found: ignore

    - name: Link the HTML report in the summary
      if: always() && steps.upload.outputs.artifact-url
      shell: bash
      run: echo "[Open the HTML report]($REPORT_URL)" >>"$GITHUB_STEP_SUMMARY"
      env:
        REPORT_URL: ${{ steps.upload.outputs.artifact-url }}

    # `grader` writes no report if an input is invalid, for example.
    - name: Explain the missing report in the summary
      if: failure() && steps.upload.outcome == 'success' && !steps.upload.outputs.artifact-url
      shell: bash
      run: echo "No test was run. The end of the job's log shows why." >>"$GITHUB_STEP_SUMMARY"
