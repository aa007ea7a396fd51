name: CI
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}
jobs:
  # What a new user does.
  linux:
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
        swift: ["6.2", "6.3", "6.4"]
    runs-on: ${{ matrix.runner }}
    container: swift:${{ matrix.swift }}-noble
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - run: test "$(swift run --traits Command dlock run hello -- echo ok)" = ok
      - run: scripts/test --core
      - run: swift build
      - run: swift test ${{ matrix.swift == '6.2' && '--no-parallel' || '' }}

  macos:
    strategy:
      fail-fast: false
      matrix:
        # They have Swift 6.2, 6.3 and 6.4.
        runner: [macos-15, macos-26, xcode-27]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - name: Select the newest Xcode
        if: matrix.runner != 'xcode-27'
        run: sudo xcode-select --switch "$(printf '%s\n' /Applications/Xcode_*.app | grep -vi beta | sort -V | tail -n 1)"
      - run: test "$(swift run --traits Command dlock run hello -- echo ok)" = ok
      - name: Contend for a counter, and kill a holder
        run: scripts/lib/try-contention.sh "$(swift build --show-bin-path)/dlock"
      - run: swift build
      - run: swift test ${{ matrix.runner == 'macos-15' && '--no-parallel' || '' }}

  # The stages of .ci/run. They need namespaces, mounts and an init that reaps orphans.
  sources:
    runs-on: ubuntu-24.04
    container:
      image: swift:6.3-noble
      options: --privileged --init
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: ./.github/actions/prepare
      - run: .ci/run sources

  build:
    runs-on: ubuntu-24.04
    container:
      image: swift:6.3-noble
      options: --privileged --init
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: ./.github/actions/prepare
      # The cache has the dependencies and their objects. It is made anew each week, to get their new versions.
      - id: cache
        run: echo "key=build-$(date +%G-%V)-$(swift --version 2>&1 | cksum | cut -d ' ' -f 1)" >>"$GITHUB_OUTPUT"
      - uses: actions/cache@v5
        with:
          key: ${{ steps.cache.outputs.key }}-${{ hashFiles('Package.swift') }}
          path: |
            .build
            Package.resolved
      - run: .ci/run build
      - run: .ci/run interfaces
      # An artifact would not keep the permissions. Some tests read the dependencies' notices, and their own corpora.
      - run: tar -czf tests.tar.gz .build/test-programs .build/checkouts .build/*/debug/*.resources Package.resolved
      - uses: actions/upload-artifact@v6
        with:
          name: tests
          path: tests.tar.gz
          compression-level: 0
          retention-days: 1

  tests:
    needs: build
    strategy:
      fail-fast: false
      matrix:
        share: [1/4, 2/4, 3/4, 4/4]
    runs-on: ubuntu-24.04
    container:
      image: swift:6.3-noble
      options: --privileged --init
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: ./.github/actions/prepare
      - uses: actions/download-artifact@v7
        with:
          name: tests
      - run: tar -xzf tests.tar.gz
      - run: .ci/run tests --share ${{ matrix.share }}
