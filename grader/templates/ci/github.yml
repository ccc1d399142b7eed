# Grades every push, and pull requests from forks, whose pushes are elsewhere. The grader comes
# from the files in ci/, and is kept until they change.
name: grade
on: [push, pull_request, workflow_dispatch]
permissions:
  contents: read
{% raw %}
# A newer push takes the place of an older one.
concurrency:
  group: grade-${{ github.ref }}
  cancel-in-progress: true
jobs:
  grade:
    if: >-
      github.event_name != 'pull_request' ||
      github.event.pull_request.head.repo.full_name != github.repository
{% endraw %}
    runs-on: ubuntu-latest
    timeout-minutes: 60
    env:
      KEPT: |
        ~/.cargo/registry
        ~/toolkit
    steps:
{{ setup }}
      - name: Grade
        run: >-
          ~/toolkit/target/release/grader run {{ options }}
          --github --json report.json --html report.html
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          path: report.html
          # A browser opens an artifact that is not zipped.
          archive: false
          if-no-files-found: ignore
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: report
          path: report.json
          if-no-files-found: ignore
