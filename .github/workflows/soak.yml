name: soak
on:
  schedule:
    - cron: "17 2 * * 6"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  list:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      steps: ${{ steps.list.outputs.steps }}
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - id: list
        shell: bash
        run: |
          steps=$(scripts/soak --list | jq --raw-input . | jq --slurp --compact-output .)
          echo "steps=$steps" >>"$GITHUB_OUTPUT"

  step:
    needs: list
    name: ${{ matrix.step }}
    strategy:
      fail-fast: false
      matrix:
        step: ${{ fromJSON(needs.list.outputs.steps) }}
    runs-on: ubuntu-24.04
    container:
      # The trials of the packages and the chroots take their mirror from Debian's apt.
      image: swift:6.3-bookworm
      options: --privileged --init
    timeout-minutes: 360
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
          # The released commits.
          fetch-depth: 0
      - uses: ./.github/actions/prepare
      - run: scripts/soak "$STEP"
        # Below the job's limit, so that the logs of a hang are uploaded.
        timeout-minutes: 340
        env:
          STEP: ${{ matrix.step }}
      - if: failure()
        uses: actions/upload-artifact@v6
        with:
          name: ${{ matrix.step }}
          include-hidden-files: true
          path: |
            .build-soak/*.log
            .build/test-logs
            .build-fuzz/failures
            .build-seeds/logs
            .build-thread-sanitizer/reports
            .build-thread-sanitizer/test-logs
          retention-days: 14
