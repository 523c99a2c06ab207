name: Fresh seeds

on:
  schedule:
    - cron: '23 2 * * *'
  workflow_dispatch:

permissions:
  contents: read

jobs:
  search:
    strategy:
      fail-fast: false
      matrix:
        # A failure prints its seed.
        command:
          - npm run sim -- --minutes 60 --jobs 2 --quiet
          - npm run sim -- --minutes 60 --jobs 2 --quiet --compose
          - npm run sim:raft -- --minutes 30
          - git grep -lE 'fast-check|http-fuzz' 'test/unit/*.test.ts' | xargs npx vitest run
    runs-on: ubuntu-26.04
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: npm ci --ignore-scripts
      - run: ${{ matrix.command }}
        env:
          SHOAL_FUZZ_SEED: ${{ github.run_number }}
