# All checks with a seed that no earlier run has tried. The checkout's path contains a space, as a
# contributor's path may.
name: fresh-seeds
on:
  schedule:
    - cron: "27 2 * * 0"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  all:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
        with:
          path: lab grader
      - uses: actions/setup-node@v7
        with: {node-version: "26"}
      - run: LAB_TEST_SEED=$GITHUB_RUN_ID .ci/run
        working-directory: lab grader
