name: All suites

on:
  schedule:
    - cron: '41 1 * * 0'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  suite:
    strategy:
      fail-fast: false
      matrix:
        suite:
          - release
          - deploys
          - volumes
          - networks
          - managers
          - docker-api
          - monitoring
          - standbys
          - servers
          - slow-machines
          - small-disks
          - simulations
          - test-tools
          - benchmarks
          - life-size
    uses: ./.github/workflows/suite.yml
    with:
      suite: ${{ matrix.suite }}
