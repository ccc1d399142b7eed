# A GitLab job that runs the tests of a distributed-systems lab many times. action.yml has the same
# inputs, and docs/ci.md describes them.
spec:
  inputs:
    # The copy of this file in a release has that release's image as the default.
    image:
      description: The container image that contains `grader`.
    name:
      description: The name of the job.
      default: grade
    stage:
      description: The stage of the job.
      default: test
    suite:
      description: The suites to run, separated by commas. By default, all suites of the lab run.
      default: ""
    count:
      description: The number of runs of each test. The default is 1.
      default: ""
    submission:
      description: The folder of the submission. The default is the root folder of the repository.
      default: ""
    config:
      description: The course's settings file.
      default: ""
    time-limit:
      description: The maximum time of a run, in simulated seconds.
      default: ""
    rpc-limit:
      description: The maximum number of RPCs in a run.
      default: ""
    seed:
      description: The base seed of all runs. By default, each job draws a new seed.
      default: ""
    fail-fast:
      description: With `true`, the job stops at the first failed run.
      default: ""
    deny-warnings:
      description: With `true`, a warning fails the job.
      default: ""
---
"$[[ inputs.name ]]":
  stage: $[[ inputs.stage ]]
  image:
    name: $[[ inputs.image ]]
    # The image's own entry point is `grader`, but GitLab needs a shell.
    entrypoint: [""]
  interruptible: true
  # The inputs are passed as variables, so the shell never reads them as code.
  variables:
    GRADE_INPUT_SUITE: $[[ inputs.suite ]]
    GRADE_INPUT_COUNT: $[[ inputs.count ]]
    GRADE_INPUT_SUBMISSION: $[[ inputs.submission ]]
    GRADE_INPUT_CONFIG: $[[ inputs.config ]]
    GRADE_INPUT_TIME_LIMIT: $[[ inputs.time-limit ]]
    GRADE_INPUT_RPC_LIMIT: $[[ inputs.rpc-limit ]]
    GRADE_INPUT_SEED: $[[ inputs.seed ]]
    GRADE_INPUT_FAIL_FAST: $[[ inputs.fail-fast ]]
    GRADE_INPUT_DENY_WARNINGS: $[[ inputs.deny-warnings ]]
  script:
    - grade.sh --junit junit.xml --html report.html
  artifacts:
    when: always
    # With a single path, the link in the merge request leads straight to the file.
    expose_as: HTML report
    paths: [report.html]
    reports:
      junit: junit.xml
