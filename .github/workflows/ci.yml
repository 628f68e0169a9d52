name: CI

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          fetch-depth: 0 # The upgrade tests build older commits.
          persist-credentials: false
      # The end-to-end tests need root. sudo also drops CI=true, which would fail the run, because the scenarios of
      # etcd's Raft are not in the repository and are skipped.
      - run: sudo npm test
      - run: sudo npm test -- extended

  macos:
    runs-on: macos-15
    timeout-minutes: 20
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
        with:
          persist-credentials: false
      - uses: actions/setup-node@a0853c24544627f65ddf259abe73b1d18a591444 # v5.0.0
        with:
          node-version: 24
      - run: npm run package -- --arch amd64 --arch arm64
      - run: npm run skein -- --version
