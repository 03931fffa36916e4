# Every benchmark and the standard scenarios at length, some others, with the runs of the nights before beside it; and searches with new seeds.
name: nightly

on:
  schedule:
    - cron: '17 2 * * *'
  workflow_dispatch:

permissions:
  actions: read
  contents: read

jobs:
  bench:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: 20
      - run: npm ci
      - name: the results of the nights before
        continue-on-error: true
        env:
          GH_TOKEN: ${{ github.token }}
          REPOSITORY: ${{ github.repository }}
        run: |
          last=$(gh run list --repo "$REPOSITORY" --workflow nightly.yml --status success --limit 1 --json databaseId --jq '.[0].databaseId')
          test -z "$last" || gh run download "$last" --repo "$REPOSITORY" --name history --dir results
      - run: npm run --silent windtunnel -- bench --profile full
      # What the standard scenarios do not have; in a folder of its own, because the series is of them.
      - if: always()
        run: npm run --silent windtunnel -- run transactions http-saturation --results other-scenarios
      - name: the series
        if: always()
        run: |
          npm run --silent windtunnel -- history --html history.html > history.txt
          cat history.txt >> "$GITHUB_STEP_SUMMARY"
      - name: the page
        if: always()
        uses: actions/upload-artifact@v4
        with:
          name: page
          path: history.html
          if-no-files-found: ignore
      - name: what the next night begins with
        if: always()
        uses: actions/upload-artifact@v4
        with:
          name: history
          path: results/*/run.json
          retention-days: 90

  search:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v4
      - uses: actions/setup-node@v4
        with:
          node-version: 20
      - run: npm ci
      - name: the simulated cluster keeps its promises
        run: |
          npm run --silent windtunnel -- simulate --seeds 1000
          npm run --silent windtunnel -- simulate --from new --seeds 5000
      - name: the simulation finds every known defect without being told a seed
        run: npm run --silent windtunnel -- simulate --mutant all --seeds 1000
      - name: replicas agree on commands that nobody tried before
        run: STORE_SEEDS=1000 npm run --silent unit -- src/reference/store/determinism.test.ts

  # The checks of every commit, with the tests that repeat others, and with a fresh seed for each run.
  test:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
      - uses: actions/setup-node@v4
        with:
          node-version: 20
      - run: NIGHTLY=1 bash .ci/run
