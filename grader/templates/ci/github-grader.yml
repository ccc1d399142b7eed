      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - name: Install Rust
        run: |
          rustup toolchain install {{ rust_version }} --profile minimal
          rustup default {{ rust_version }}
{% raw %}
      - name: Look for the grader
        id: kept
        uses: actions/cache/restore@v6
        with:
          path: ${{ env.KEPT }}
          key: grader-${{ runner.os }}-${{ runner.arch }}-${{ hashFiles('ci/grader.tar.gz') }}
      - name: Build the grader
        if: steps.kept.outputs.cache-hit != 'true'
        run: |
          mkdir -p ~/toolkit
          tar xzf ci/grader.tar.gz -C ~/toolkit
          bash ~/toolkit/grader/build/all.sh {{ part }}
      # Before anything is graded, so that it is kept whatever comes out.
      - name: Keep the grader
        if: steps.kept.outputs.cache-hit != 'true'
        uses: actions/cache/save@v6
        with:
          path: ${{ env.KEPT }}
          key: ${{ steps.kept.outputs.cache-primary-key }}
{% endraw %}
