name: release
on:
  push:
    tags: ["v[0-9]*", "[0-9]*"]
permissions:
  contents: read
jobs:
  # The C library of RHEL 8, for both architectures. This runner comes with conda; the image of Swift does not.
  sysroots:
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    steps:
      - run: >
          "$CONDA/bin/conda" create --yes --prefix "$PWD/sysroots" --override-channels --channel conda-forge
          sysroot_linux-64=2.28 sysroot_linux-aarch64=2.28
      # An artifact would not keep symbolic links.
      - run: tar -cf sysroots.tar sysroots
      - uses: actions/upload-artifact@v6
        with:
          name: sysroots
          path: sysroots.tar
          retention-days: 1

  package:
    needs: sysroots
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    container:
      image: swift:6.3-bookworm
      # The trials of the image and of the static dlock need namespaces.
      options: --privileged --init
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - run: git config --global --add safe.directory "$PWD"
      - name: Let pip clone the checkout
        run: git config --global --add safe.directory "$PWD/.git"
      # This also upgrades glibc: the mirror has the source of only its current version.
      - run: apt-get update -qq && apt-get install -y -qq --no-install-recommends npm libc6-dev
      - uses: actions/download-artifact@v7
        with:
          name: sysroots
      - run: tar -xf sysroots.tar -C /opt
      - run: scripts/package --sysroot "/opt/sysroots/$(uname -m)-conda-linux-gnu/sysroot"
      - name: The tag is the version
        run: test -f ".build/package/dlock-${GITHUB_REF_NAME#v}-$(uname -m).tar.gz"
      - name: The tests pass with the dependencies that dlock was built with
        run: |
          cp .build/package/dlock-*.resolved Package.resolved
          swift test --force-resolved-versions
      - run: scripts/lib/try-image.sh .build/package/*.oci.tar
      - run: scripts/lib/try-clients.sh .build/package
      - run: scripts/lib/try-static.sh .build/package
      - name: One npm tarball of the client serves both architectures
        if: runner.arch != 'X64'
        run: |
          rm .build/package/swift-distributed-locks-[0-9]*.tgz
          sed -i '/ swift-distributed-locks-[0-9].*\.tgz$/d' .build/package/SHA256SUMS-*
      - name: The static dlock comes with the source of its glibc
        if: runner.arch == 'X64'
        working-directory: .build/package
        run: apt-get download "glibc-source=$(dpkg-query --show --showformat='${source:Version}' libc6-dev)"
      - name: A release has no folders
        run: |
          mv .build/package/static/* .build/package/
          rmdir .build/package/static
      - uses: actions/upload-artifact@v6
        with:
          name: package-${{ matrix.runner }}
          path: .build/package/
          include-hidden-files: true
          if-no-files-found: error

  draft:
    needs: package
    # Also after a failed job. That job uploads no files, and the run still counts as failed.
    if: ${{ !cancelled() }}
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v7
        with:
          pattern: package-*
          merge-multiple: true
      - name: A release needs the files of x86-64, which include the npm client and the source of glibc
        run: test -f SHA256SUMS-x86_64
      - run: sha256sum --check SHA256SUMS-*
      - run: gh release create "$GITHUB_REF_NAME" --repo "$GITHUB_REPOSITORY" --draft --verify-tag --notes "See CHANGELOG.md." ./*
        env:
          GH_TOKEN: ${{ github.token }}
