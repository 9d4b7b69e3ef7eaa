name: CI

on:
  push:
    branches: [main]
    tags: ["v*"]
  pull_request:

permissions:
  contents: read

jobs:
  ci:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    container:
      image: golang:1.27-bookworm
      # The tests make namespaces, mounts and loop devices, and leave orphans for an init to reap.
      options: --privileged --init
    steps:
      - uses: actions/checkout@v4
        with:
          # The compatibility tests build the releases from the history.
          fetch-depth: 0
          persist-credentials: false
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: .ci/run
