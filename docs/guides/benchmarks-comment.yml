# Comments what benchmarks.yml found, also for a fork. It may write, so never check out the pull request here.
# Save it in .github/workflows/ of the default branch, and replace OWNER/windtunnel and COMMIT.
name: benchmarks-comment

on:
  workflow_run:
    workflows: [benchmarks]
    types: [completed]

permissions:
  contents: read

concurrency:
  group: benchmarks-comment-${{ github.event.workflow_run.head_sha }}

jobs:
  comment:
    if: github.event.workflow_run.conclusion != 'cancelled'
    runs-on: ubuntu-latest
    timeout-minutes: 5
    permissions:
      actions: read
      pull-requests: write
    steps:
      - uses: OWNER/windtunnel/.github/actions/gate@COMMIT
