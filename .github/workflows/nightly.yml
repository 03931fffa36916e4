# Every benchmark and the standard scenarios at length, with the runs of the nights before beside them; all shipped scenarios; and searches with new seeds.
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
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: npm ci
      - name: the results of the nights before
        id: before
        env:
          GH_TOKEN: ${{ github.token }}
        # The newest history counts, even if its night failed. A fork's artifact of that name does not.
        run: |
          url=$(gh api "$GITHUB_API_URL/repos/$GITHUB_REPOSITORY/actions/artifacts?name=history&per_page=100" --jq '
            [.artifacts[] | select((.expired | not) and .workflow_run.head_branch == env.GITHUB_REF_NAME
              and .workflow_run.head_repository_id == .workflow_run.repository_id)]
            | max_by(.created_at) | .archive_download_url // empty')
          test -n "$url" || exit 0
          gh api "$url" > "$RUNNER_TEMP/history.zip"
          unzip -q -n "$RUNNER_TEMP/history.zip" -d results
      - if: ${{ !cancelled() }}
        run: npm run --silent windtunnel -- bench --preset full
      - name: the series
        if: always()
        run: |
          npm run --silent windtunnel -- history --html history.html > history.txt
          cat history.txt >> "$GITHUB_STEP_SUMMARY"
      - name: the page
        if: always()
        uses: actions/upload-artifact@v7
        with:
          name: page
          path: history.html
          if-no-files-found: ignore
      # Without the nights before, this night alone would replace them. It is kept under another name.
      - name: what the next night begins with
        if: always()
        uses: actions/upload-artifact@v7
        with:
          name: ${{ steps.before.outcome == 'success' && 'history' || 'one-night' }}
          path: results/*/run.json
          retention-days: 90

  scenarios:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: npm ci
      - name: every shipped scenario ends as it should
        run: bash .github/scripts/run-scenarios.sh scenario-results
      - if: failure()
        uses: actions/upload-artifact@v7
        with:
          name: scenarios
          path: scenario-results

  # Times the last day's commits: every affected benchmark, and real clusters. Each part has a machine, or they would take hours.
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
          node-version: 26
      - name: the commit of the night before
        id: base
        # A scheduled run may start late, so the days overlap.
        run: |
          commit=$(git rev-list --first-parent --max-count=1 --before='26 hours ago' HEAD)
          echo "commit=${commit:-HEAD^1}" >> "$GITHUB_OUTPUT"
      - if: steps.base.outputs.commit != github.sha
        uses: ./.github/actions/gate
        with:
          base: ${{ steps.base.outputs.commit }}
          name: ${{ matrix.part }}
          arguments: ${{ matrix.what }}

  search:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: npm ci
      - name: the simulated cluster keeps its promises
        run: |
          npm run --silent windtunnel -- simulate --seeds 1000
          npm run --silent windtunnel -- simulate --from new --seeds 5000
      - name: the simulation finds every known defect without being told a seed
        run: npm run --silent windtunnel -- simulate --mutant all --seeds 1000
      - name: other seeds keep the counts of the benchmarks within their tolerances
        run: node_modules/.bin/node bench/counts/spread.ts
      - name: replicas agree on commands that nobody tried before
        run: STORE_SEEDS=1000 npm run --silent unit -- src/reference/store/determinism.test.ts

  # The checks of every commit, with the tests that repeat others, and with a fresh seed for each run.
  test:
    runs-on: ubuntu-latest
    # The corpus of outages takes hours.
    timeout-minutes: 300
    strategy:
      fail-fast: false
      matrix:
        step: [simulate, check, machines, kubernetes, quick, bench, gate, long, apps, outages, generated, docker, macos]
    env:
      NIGHTLY: 1
    steps:
      - uses: actions/checkout@v7
        with:
          # The gate and the tests of releases check out earlier commits.
          fetch-depth: 0
      - uses: ./.github/actions/ci-step
        with:
          step: ${{ matrix.step }}

  # Mutation tests. Each night draws another sample of the large areas.
  mutation:
    runs-on: ubuntu-latest
    timeout-minutes: 180
    strategy:
      fail-fast: false
      matrix:
        area: [verdict, thresholds, checkers, proofs, survey, observe, gate, compare]
    env:
      AREA: ${{ matrix.area }}
      # A survivor in the other areas plays the generated applications, which takes up to a minute.
      SAMPLE: ${{ contains('verdict thresholds checkers proofs', matrix.area) && 1500 || 200 }}
    steps:
      - uses: actions/checkout@v7
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: npm ci
      - run: npm ci --prefix tools/mutation/.stryker
      - name: the score and the survivors
        run: |
          npm run --silent test:mutation -- "$AREA" --sample "$SAMPLE" --seed "$GITHUB_RUN_NUMBER" --concurrency 2 > score.txt
          sed 's/^/    /' score.txt | tee -a "$GITHUB_STEP_SUMMARY"
