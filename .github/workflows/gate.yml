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
  # Compares all counts, and the sized benchmarks that the change affects. It then times the benchmarks that call the changed
  # functions most. nightly.yml times all affected benchmarks, and real clusters.
  gate:
    runs-on: ubuntu-latest
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
          persist-credentials: false
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - uses: ./.github/actions/gate
        env:
          # Every round starts fresh processes, which would strip the same types again.
          NODE_COMPILE_CACHE: ${{ runner.temp }}/compile-cache
        with:
          arguments: >-
            --timed auto --budget 70s
