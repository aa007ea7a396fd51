name: release
on:
  push:
    tags: ["v[0-9]*", "[0-9]*"]
permissions:
  contents: read
jobs:
  package:
    strategy:
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    container:
      image: swift:6.3-bookworm
      # The trial of the image needs namespaces.
      options: --privileged --init
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - run: git config --global --add safe.directory "$PWD"
      - run: scripts/package
      - name: The tag is the version
        run: test -f ".build/package/dlock-${GITHUB_REF_NAME#v}-$(uname -m).tar.gz"
      - run: scripts/lib/try-image.sh .build/package/*.oci.tar
      - uses: actions/upload-artifact@v6
        with:
          name: ${{ matrix.runner }}
          path: .build/package/
          include-hidden-files: true
          if-no-files-found: error

  draft:
    needs: package
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v7
        with:
          merge-multiple: true
      - run: sha256sum --check SHA256SUMS-*
      - run: gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --draft --verify-tag --notes "See CHANGELOG.md." ./*
        env:
          GH_TOKEN: ${{ github.token }}
