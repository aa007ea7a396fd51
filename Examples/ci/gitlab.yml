# .gitlab-ci.yml: one deployment at a time. Set DLOCK_STORE as a masked variable of the project.
deploy:
  script:
    - dlock run --wait 30m --label "$CI_PIPELINE_URL" deploy -- ./deploy.sh
