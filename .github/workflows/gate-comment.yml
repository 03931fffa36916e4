# Comments what gate.yml found, also for a fork. It may write, so it runs only code of the default branch.
name: gate-comment

on:
  workflow_run:
    workflows: [gate]
    types: [completed]

permissions:
  contents: read

concurrency:
  group: gate-comment-${{ github.event.workflow_run.head_sha }}

jobs:
  comment:
    if: github.event.workflow_run.conclusion != 'cancelled'
    runs-on: ubuntu-latest
    timeout-minutes: 5
    permissions:
      actions: read
      contents: read
      pull-requests: write
    steps:
      - uses: actions/checkout@v7
        with:
          sparse-checkout: .github/actions
          persist-credentials: false
      - uses: ./.github/actions/gate
