name: One suite

on:
  workflow_call:
    inputs:
      suite:
        type: string
        required: true

permissions:
  contents: read

jobs:
  run:
    runs-on: ubuntu-26.04
    timeout-minutes: 300
    # ci.yml explains the container and the checkout.
    container:
      image: node:26-bookworm
      options: --privileged --init --cgroupns host
      volumes:
        - /tmp
    env:
      SUITE: ${{ inputs.suite }}
      SHOAL_TEST_REFERENCE: /tmp/reference
      SHOAL_TEST_REPORTS: /tmp/reports
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: mamba-org/setup-micromamba@v3
        with:
          init-shell: none
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - name: Fetch the definitions of Docker's API
        if: inputs.suite == 'docker-api'
        run: >
          curl -fsSL --create-dirs -o "$SHOAL_TEST_REFERENCE/docker-engine-api.yaml"
          https://raw.githubusercontent.com/moby/moby/b612274c54/api/swagger.yaml
      - run: npm run test:suite -- "$SUITE"
      - uses: actions/upload-artifact@v7
        if: failure()
        with:
          name: logs-${{ inputs.suite }}
          path: /tmp/reports
