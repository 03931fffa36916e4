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
  # Compares all counts, those of the simulated cluster too. Counts cannot see CPU time, so the hot path of each building block
  # is also timed, if the change affects it. nightly.yml times all benchmarks and real clusters.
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
          node-version: 20
      - uses: ./.github/actions/gate
        env:
          # Every round starts fresh processes, which would strip the same types again.
          NODE_COMPILE_CACHE: ${{ runner.temp }}/compile-cache
        with:
          arguments: >-
            --budget 3m
            --timed reference/traced-write,reference/traced-read,rpc/client-64-concurrent
            --timed raft/propose-to-applied,node/log-append-fsync-64,store/apply-16,store/point-read
            --timed actor/tell,actor/ask,pool/with,breaker/execute-closed,partial/complete-three
            --timed retry/first-attempt-succeeds-deadline-signal,telemetry/extract-headers
