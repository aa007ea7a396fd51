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

  # The whole check. It needs namespaces, mounts and an init that reaps orphans.
  check:
    runs-on: ubuntu-24.04
    container:
      image: swift:6.3-noble
      options: --privileged --init
    timeout-minutes: 90
    steps:
      - run: apt-get update -qq && apt-get install -y -qq --no-install-recommends bzip2 curl
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - run: git config --global --add safe.directory "$PWD"
      - run: .ci/run
