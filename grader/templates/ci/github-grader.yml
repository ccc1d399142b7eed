      - uses: actions/checkout@v7
        with:
          persist-credentials: false
{% raw %}
      - name: Restore the grader from the cache
        id: kept
        uses: actions/cache/restore@v6
        with:
          path: ${{ env.KEPT }}
          key: ${{ runner.arch }}-${{ hashFiles('ci/grader.tar.gz', 'ci/install-grader*.sh') }}
{% endraw %}
      - name: Install the grader
        run: bash {{ script }} ~/toolkit
{% raw %}
      # Before anything is graded, so that it is kept whatever comes out.
      - name: Save the grader in the cache
        if: steps.kept.outputs.cache-hit != 'true'
        uses: actions/cache/save@v6
        with:
          path: ${{ env.KEPT }}
          key: ${{ steps.kept.outputs.cache-primary-key }}
{% endraw %}
