# Measures a pull request. It runs the code of the pull request, so it may not write.
# Save it in .github/workflows/, and replace OWNER/windtunnel and COMMIT.
name: benchmarks

on:
  pull_request:

permissions:
  contents: read

concurrency:
  group: benchmarks-${{ github.ref }}
  cancel-in-progress: true

jobs:
  measure:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - uses: OWNER/windtunnel/.github/actions/gate@COMMIT
        with:
          # For a service: compose.yaml --script load.js --min-change 5ms
          arguments: --cpu-profile --budget 40m
