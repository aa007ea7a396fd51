name: prepare
description: Lets the scripts run in the container of Swift, after the checkout. They install the rest themselves.
runs:
  using: composite
  steps:
    - run: apt-get update -qq && apt-get install -y -qq --no-install-recommends bzip2 curl
      shell: bash
    - uses: mamba-org/setup-micromamba@v3
      with:
        init-shell: none
    # The second one lets pip and the chroots clone the checkout.
    - run: |
        git config --global --add safe.directory "$PWD"
        git config --global --add safe.directory "$PWD/.git"
      shell: bash
