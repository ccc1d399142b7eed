# For a tag: the command as a static binary and as a container image for each processor, with
# checksums, and the GitLab template; see archive.yml.
# Nothing is published before all checks have passed.
name: release
on:
  push:
    tags: ["v*"]
permissions:
  contents: read
jobs:
  tests:
    runs-on: ubuntu-latest
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v7
      - name: the tag is the workspace's version
        run: grep -Fx "version = \"${GITHUB_REF_NAME#v}\"" Cargo.toml
      - uses: actions/setup-node@v7
        with: {node-version: "26"}
      - name: all tests, with the full campaigns
        run: LAB_FULL=1 .ci/run
  arm64:
    uses: ./.github/workflows/arm64.yml
  archive:
    uses: ./.github/workflows/archive.yml
  upload:
    needs: [tests, arm64, archive]
    runs-on: ubuntu-latest
    timeout-minutes: 20
    permissions:
      contents: write
      packages: write
    steps:
      - uses: actions/checkout@v7
      - uses: actions/download-artifact@v8
        with: {pattern: dist-*, merge-multiple: true, path: dist}
      - name: publish the image, and write the GitLab template that uses it
        env:
          GH_TOKEN: ${{ github.token }}
        run: |
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          image=ghcr.io/${GITHUB_REPOSITORY,,}:${GITHUB_REF_NAME#v}
          for processor in x86_64 aarch64; do
            docker load --input dist/grader-*-"$processor"-image.tar.gz
            docker tag grader "$image-$processor"
            docker push "$image-$processor"
          done
          docker buildx imagetools create --tag "$image" "$image"-{x86_64,aarch64}
          .ci/gitlab-template "$image" >dist/gitlab.yml
      - name: attach the archives, the images and the template to the release
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
        run: |
          gh release view "$GITHUB_REF_NAME" ||
            gh release create "$GITHUB_REF_NAME" --verify-tag --generate-notes
          gh release upload --clobber "$GITHUB_REF_NAME" dist/*
