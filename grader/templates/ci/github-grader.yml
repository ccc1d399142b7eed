      - uses: actions/checkout@v7
        with:
          persist-credentials: false
{% raw %}
      - name: Look for the grader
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
      - name: Keep the grader
        if: steps.kept.outputs.cache-hit != 'true'
        uses: actions/cache/save@v6
        with:
          path: ${{ env.KEPT }}
          key: ${{ steps.kept.outputs.cache-primary-key }}
{% endraw %}
