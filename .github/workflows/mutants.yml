# The suites against every mutant of the references; see .ci/mutants.
name: mutants
on:
  schedule:
    - cron: "17 3 * * 0"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  mutants:
    runs-on: ubuntu-latest
    timeout-minutes: 350
    strategy:
      fail-fast: false
      matrix:
        shard: ["0/4", "1/4", "2/4", "3/4"]
    steps:
      - uses: actions/checkout@v7
      - run: .ci/mutants --in-place --shard ${{ matrix.shard }}
      - name: what survived
        if: always()
        run: cat mutants.out/missed.txt >> "$GITHUB_STEP_SUMMARY"
