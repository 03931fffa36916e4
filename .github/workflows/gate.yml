# Measures a pull request beside the branch that it goes into, on one machine. It runs the code of the
# pull request, so it may not write. gate-comment.yml publishes the result.
name: gate

on:
  pull_request:

permissions:
  contents: read

concurrency:
  group: gate-${{ github.ref }}
  cancel-in-progress: true

jobs:
  # Benchmarks and clusters side by side, on a machine each: one after the other would take hours.
  gate:
    strategy:
      fail-fast: false
      matrix:
        include:
          - part: benchmarks
            what: ''
          - part: clusters
            what: --benchmarks off --scenarios steady,leader-crash,closed-loop --budget 60m
    runs-on: ubuntu-latest
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 20
      - uses: ./.github/actions/gate
        with:
          name: ${{ matrix.part }}
          arguments: ${{ matrix.what }}
