# Measures the default branch every night. The branch benchmark-history keeps all results, and their chart as index.html.
# Save it in .github/workflows/, name your scenario in SCENARIO, and install Windtunnel as its docs/guides/installing.md says.
name: benchmarks-history

on:
  schedule:
    - cron: '23 3 * * *'
  workflow_dispatch:

permissions:
  contents: read

concurrency:
  group: benchmarks-history

jobs:
  record:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    permissions:
      contents: write
    env:
      # A scenario that starts your service, such as ./orders.scenario.ts. Leave it empty to record only benchmarks.
      SCENARIO: ''
    steps:
      - uses: actions/checkout@v7
        with:
          fetch-depth: 0
      - uses: actions/setup-node@v7
        with:
          node-version: 26
      - run: npm ci
      - name: the nights before
        id: before
        run: |
          # Only exit code 2 means that the branch does not exist yet.
          code=0
          git ls-remote --exit-code origin refs/heads/benchmark-history || code=$?
          if [ "$code" -eq 2 ]; then
            start=$(git -c user.name=benchmarks -c user.email=benchmarks@invalid commit-tree -m Begin "$(git mktree </dev/null)")
          else
            git fetch origin refs/heads/benchmark-history
            start=FETCH_HEAD
          fi
          git worktree add --detach "$RUNNER_TEMP/history" "$start"
      - name: measure
        run: npx --no-install windtunnel micro --results "$RUNNER_TEMP/history"
      - name: measure the service
        if: ${{ !cancelled() && steps.before.outcome == 'success' && env.SCENARIO != '' }}
        run: npx --no-install windtunnel run "$SCENARIO" --results "$RUNNER_TEMP/history"
      # A night that failed stays in the history too.
      - name: the chart
        if: ${{ !cancelled() && steps.before.outcome == 'success' }}
        run: npx --no-install windtunnel history --results "$RUNNER_TEMP/history" --html "$RUNNER_TEMP/history/index.html"
      - name: keep both
        if: ${{ !cancelled() && steps.before.outcome == 'success' }}
        run: |
          # The page of each night is large, and can be made again from its run.json.
          cd "$RUNNER_TEMP/history"
          git add --all -- . ':(exclude,glob)*/*.html'
          git -c user.name=benchmarks -c user.email=benchmarks@invalid commit --quiet --message "Results of $GITHUB_SHA"
          git -C "$GITHUB_WORKSPACE" push origin "$(git rev-parse HEAD):refs/heads/benchmark-history"
      # A change shows after three nights, so this looks back a week. In a younger repository it starts at the first commit.
      - name: fail if something got worse
        if: ${{ !cancelled() && steps.before.outcome == 'success' }}
        run: |
          since=$(git rev-list --first-parent --max-count=1 --before='7 days ago' HEAD)
          since=${since:-$(git rev-list --first-parent --max-parents=0 HEAD)}
          npx --no-install windtunnel history --results "$RUNNER_TEMP/history" --since "$since"
