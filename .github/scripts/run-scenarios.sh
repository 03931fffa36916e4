#!/usr/bin/env bash
# Runs every shipped scenario, and fails if one of them ends with another exit code than it should.
# Usage: bash .github/scripts/run-scenarios.sh RESULTS_FOLDER
set -uo pipefail
results=${1:?name the folder for the results}
wrong=()
for file in scenarios/*.ts; do
  # A scenario that shows a violation names its exit code in its first lines.
  expected=$(sed -n 's/^\/\/ This run must fail: look for exit code \([0-9]*\).*/\1/p' "$file")
  # Exit code 96 says that the machine was too busy for the times to count, so such a run is repeated.
  for _ in 1 2 3; do
    npm run --silent windtunnel -- run "$file" --results "$results"
    code=$?
    [ "$code" -eq 96 ] || break
  done
  [ "$code" -eq "${expected:-0}" ] || wrong+=("$file ended with exit code $code, not ${expected:-0}")
done
[ ${#wrong[@]} -eq 0 ] || printf '%s\n' "${wrong[@]}"
[ ${#wrong[@]} -eq 0 ]
