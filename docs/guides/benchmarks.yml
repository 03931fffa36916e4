# For your repository: copy this file to .github/workflows/, and install Windtunnel as its docs/guides/installing.md says.
# It measures a pull request beside the branch that it goes into, on one machine, and comments when something changed.
name: benchmarks

on:
  pull_request:

permissions:
  contents: read

concurrency:
  group: benchmarks-${{ github.ref }}
  cancel-in-progress: true

jobs:
  # Runs the code of the pull request, therefore without any permission to write.
  measure:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      # GitHub checks out the pull request merged into its branch, so HEAD^1 is that branch.
      - uses: actions/checkout@v4
        with:
          fetch-depth: 0
      - uses: actions/setup-node@v4
        with:
          node-version: 24
      - run: npm ci
      # Add --prepare 'npm run build' when benchmarks import what a build makes, and --benchmarks 'packages/*/bench' for those of workspaces.
      - name: measure both
        run: npx --no-install windtunnel gate --base HEAD^1 --profile --budget 40m --format markdown > gate.md
      - name: job summary
        if: always()
        run: cat gate.md >> "$GITHUB_STEP_SUMMARY"
      - uses: actions/upload-artifact@v4
        if: always()
        with:
          name: gate
          path: |
            gate.md
            results/*-gate/
          if-no-files-found: ignore

  comment:
    needs: measure
    # A pull request of a fork has no token that may write: there the summary of the job has the text.
    if: always() && github.event.pull_request.head.repo.full_name == github.repository
    runs-on: ubuntu-latest
    timeout-minutes: 5
    continue-on-error: true
    permissions:
      pull-requests: write
    steps:
      - uses: actions/download-artifact@v4
        continue-on-error: true
        with:
          name: gate
      - name: comment, in place of the last one
        continue-on-error: true
        env:
          GH_TOKEN: ${{ github.token }}
          GH_REPO: ${{ github.repository }}
          NUMBER: ${{ github.event.pull_request.number }}
        run: |
          test -s gate.md || exit 0
          # Where nothing changed, an earlier comment is brought up to date, and no new one is made.
          gh pr comment "$NUMBER" --body-file gate.md --edit-last ||
            ! grep --quiet '^<!-- windtunnel: changed -->$' gate.md ||
            gh pr comment "$NUMBER" --body-file gate.md
