# docs/development/site.md#publishing names the settings that the repository needs.
name: Release

on:
  push:
    tags: ['v[0-9]+.[0-9]+.[0-9]+']

permissions:
  contents: read

concurrency:
  group: release

jobs:
  ci:
    uses: ./.github/workflows/ci.yml

  # This suite is `npm run test:long`.
  long:
    uses: ./.github/workflows/suite.yml
    with:
      suite: release

  # The jobs that run npm's packages have no right to publish.
  packages:
    runs-on: ubuntu-26.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - name: Compare the tag with the version
        run: |
          version=$(node -p 'require("./package.json").version')
          if [ "$GITHUB_REF_NAME" != "v$version" ]; then
            echo "::error::The tag is $GITHUB_REF_NAME, but package.json has the version $version."
            exit 1
          fi
      - run: npm ci
      - run: npm run release
      - name: Take the release's text from the changelog
        run: |
          files=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME
          awk '/^## / { section++; next } section == 1' CHANGELOG.md |
            sed -E "s|\]\(([^):#][^):]*)\)|]($files/\1)|g" >notes.md
      - uses: actions/upload-artifact@v7
        with:
          name: packages
          path: |
            release/
            notes.md
          if-no-files-found: error

  site:
    runs-on: ubuntu-26.04
    timeout-minutes: 10
    permissions:
      contents: read
      pages: read
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - id: pages
        uses: actions/configure-pages@v6
      - run: npm run site
        env:
          SITE_BASE: ${{ steps.pages.outputs.base_path }}
      - uses: actions/upload-pages-artifact@v5
        with:
          path: docs/.vitepress/dist

  publish-packages:
    needs: [ci, long, packages]
    runs-on: ubuntu-26.04
    timeout-minutes: 10
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v8
        with:
          name: packages
      - run: sha256sum --check SHA256SUMS
        working-directory: release
      - run: gh release create "$GITHUB_REF_NAME" release/* --verify-tag --title "Shoal ${GITHUB_REF_NAME#v}" --notes-file notes.md
        env:
          GH_REPO: ${{ github.repository }}
          GH_TOKEN: ${{ github.token }}

  publish-site:
    needs: [publish-packages, site]
    runs-on: ubuntu-26.04
    timeout-minutes: 10
    permissions:
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.deployment.outputs.page_url }}
    steps:
      - id: deployment
        uses: actions/deploy-pages@v5
