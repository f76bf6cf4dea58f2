# A tag v1.2.3 becomes a release if all tests pass. It needs the secret SIGNING_KEY: see CONTRIBUTING.md.
name: release
on:
  push: {tags: ["v*"]}
permissions: {contents: read}
jobs:
  test:
    uses: ./.github/workflows/test.yaml
  release:
    needs: test
    runs-on: ubuntu-24.04
    permissions: {contents: write}
    steps:
      - uses: actions/checkout@08c6903cd8c0fde910a37f88322edcfb5dd907a8 # v5.0.0
      - run: make release VERSION="$GITHUB_REF_NAME"
      # Only this step gets the key, so no compiler or build tool sees it. A release without a repository would break apt update.
      - name: sign
        run: |
          test -n "$KEY" || { echo '::error::The secret SIGNING_KEY is not set, so nothing is published.'; exit 1; }
          umask 077
          trap 'rm -f "$RUNNER_TEMP/signing.key"' EXIT
          printenv KEY > "$RUNNER_TEMP/signing.key"
          SIGNING_KEY="$RUNNER_TEMP/signing.key" .ci/sign dist/release
        env:
          KEY: ${{ secrets.SIGNING_KEY }}
          SIGNING_PASSPHRASE: ${{ secrets.SIGNING_PASSPHRASE }}
      - run: gh release create "$GITHUB_REF_NAME" --verify-tag --generate-notes dist/release/*
        env: {GH_TOKEN: "${{ github.token }}"}
