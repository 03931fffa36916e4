name: test

on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

concurrency:
  group: test-${{ github.ref }}
  cancel-in-progress: true

jobs:
  test:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    strategy:
      fail-fast: false
      matrix:
        step: [simulate, check, machines, kubernetes, quick, bench, gate, long]
    steps:
      - uses: actions/checkout@v7
        with:
          # The gate and the tests of releases check out earlier commits.
          fetch-depth: 0
      - uses: ./.github/actions/ci-step
        with:
          step: ${{ matrix.step }}

  # The README's two commands.
  macos:
    runs-on: macos-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: npm ci
      - run: npm run bench -- --seed 1
      - if: ${{ !cancelled() }}
        run: npm test
