# .gitlab-ci.yml: one deployment at a time, and never an older one after a newer. Give each project a lock name of its own.
# Set DLOCK_STORE as a masked variable of the project.
# A superseded run fails with 75. To let it pass, add --superseded-exit-code 0.
deploy:
  script:
    # exec: a signal that cancels the job reaches dlock, also if only the shell gets it. No line runs after this one.
    - exec dlock run --wait 30m --sequence "$CI_PIPELINE_ID" --record --label "$CI_PIPELINE_URL" deploy -- ./deploy.sh
