name: CI

on:
  push:
    branches: [main]
  pull_request:
  workflow_call:

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  test:
    runs-on: ubuntu-26.04
    timeout-minutes: 90
    # The tests use Debian 12's packages, and start Docker Engines in network namespaces.
    container:
      image: node:26-bookworm
      options: --privileged --init --cgroupns host
      volumes:
        # An engine's data cannot lie on the container's overlay file system.
        - /tmp
    steps:
      - uses: actions/checkout@v7
        with:
          # The upgrade tests run earlier releases from the history.
          fetch-depth: 0
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: bash .ci/run

  # Without a container, so that Shoal meets Ubuntu's own nft, ip and AppArmor, and the runner's engine.
  core-workflow:
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-26.04, ubuntu-26.04-arm]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: sudo env "PATH=$PATH" CI=true sh test/run.sh quick core-workflow

  # The build fails on a dead link, and on anything that a page loads from another site.
  site:
    runs-on: ubuntu-26.04
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: npm run site
