# .github/workflows/deploy.yml: one deployment at a time, and never an older one after a newer.
# Each workflow counts its own runs, so give each a lock name of its own.
# The count can start again when the workflow is renamed. All runs then fail, until one has --reset-sequence.
# A superseded run fails with 75. To let it pass, add --superseded-exit-code 0.
name: deploy
on:
  push:
    branches: [main]
permissions:
  contents: read
jobs:
  deploy:
    # A runner that has dlock, and reaches the store.
    runs-on: self-hosted
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v6
      # exec: to cancel a job the runner signals only the shell, and dlock would wait on and deploy.
      - run: exec dlock run --wait 30m --sequence "$GITHUB_RUN_NUMBER" --record --label "$GITHUB_WORKFLOW $GITHUB_RUN_ID" deploy -- ./deploy.sh
        env:
          DLOCK_STORE: ${{ secrets.DLOCK_STORE }}
