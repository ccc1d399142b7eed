# Shares the runs among several machines. To start it, choose it in the tab "Actions", or type
# `gh workflow run shards.yml`. If a shard is lost, choose "Re-run failed jobs".
name: shards
on: workflow_dispatch
permissions:
  contents: read
env:
  KEPT: |
    ~/.cargo/registry
    ~/toolkit
jobs:
  shard:
    strategy:
      # If one is lost, the others go on.
      fail-fast: false
      matrix:
        shard: [{{ range(1, shards + 1) | join(", ") }}]
    runs-on: ubuntu-latest
    timeout-minutes: {{ minutes }}
    steps:
{{ setup }}
      # Tests that fail are no failure here.
      - name: Run the shard
        run: |
          {{ grader }} {{ command }} {{ option }} "part-$SHARD{{ suffix }}"
{% raw %}
        env:
          SHARD: ${{ matrix.shard }}
          GRADER_SHARD: ${{ matrix.shard }}/${{ strategy.job-total }}
      - uses: actions/upload-artifact@v7
        # Also when the shard ended early.
        if: ${{ !cancelled() }}
        with:
          name: part-${{ matrix.shard }}
          path: part-*
          # That of an earlier try.
          overwrite: true
  merge:
    needs: shard
    # Also when a shard is lost: it says which.
    if: ${{ !cancelled() }}
{% endraw %}
    runs-on: ubuntu-latest
    timeout-minutes: {{ minutes }}
    steps:
{{ setup }}
      - uses: actions/download-artifact@v8
        with:
          pattern: part-*
          merge-multiple: true
      - name: Merge the shards
        run: |
{% if joins %}
          {{ grader }} {{ command }} --merge part-*{{ suffix }} {{ outputs }}
{% else %}
          {{ grader }} merge part-*.jsonl {{ outputs }}
        env:
          GRADER_GITHUB: true
{% endif %}
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          name: report
          path: |
{% for file in files %}
            {{ file }}
{% endfor %}
          if-no-files-found: ignore
          overwrite: true
{% for file in files if file is endingwith ".html" %}
      - uses: actions/upload-artifact@v7
        if: always()
        with:
          path: >-
            {{ file }}
          # A browser opens an artifact that is not zipped.
          archive: false
          # Only `overwrite` uses this name, which must be the name of the file.
          name: >-
            {{ file | split("/") | last }}
          if-no-files-found: ignore
          overwrite: true
{% endfor %}
