# Runs a seventh of the long tests every night, so that each of them runs once a week.
name: Long tests

on:
  schedule:
    - cron: "23 1 * * *"
  workflow_dispatch:
    inputs:
      share:
        description: The share to run (1 is Monday's)
        type: choice
        options: [today, "1", "2", "3", "4", "5", "6", "7"]

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 360
    # Many long tests download Debian's packages, and GitHub has no Debian runner.
    container:
      image: node:20-bookworm
      # The labs create namespaces and cgroups. Their overlay mounts cannot write to the container's own file system.
      options: --privileged --cgroupns=host --init --shm-size=2g
      volumes: [/var/lib/skein-lab, /tmp]
    env:
      SHARE: ${{ inputs.share || 'today' }}
      # The runner's user owns the checkout, and the upgrade tests read its history as root.
      GIT_CONFIG_COUNT: "1"
      GIT_CONFIG_KEY_0: safe.directory
      GIT_CONFIG_VALUE_0: "*"
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          fetch-depth: 0 # The upgrade tests build older commits.
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
        with:
          init-shell: none
      - run: npm run test:long -- --share "$SHARE"
