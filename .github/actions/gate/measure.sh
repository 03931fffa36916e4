#!/usr/bin/env bash
# Runs the gate, leaves its text for the summary and the comment, and ends with its exit code.
set -euo pipefail

out=$RUNNER_TEMP/windtunnel/$GATE_NAME
text=$out/$GATE_NAME.md
mkdir -p "$out"
: >"$text"

finish() {
  local code=$?
  # Without a text, the comment of an earlier commit would stay.
  [ -s "$text" ] || printf '%s\n\n%s\n' '<!-- windtunnel: changed -->' '**Windtunnel ❌ failed** before it measured. The log says why.' >"$text"
  cat "$text"
  cat "$text" >>"$GITHUB_STEP_SUMMARY"
  echo "exit-code=$code" >>"$GITHUB_OUTPUT"
}
trap finish EXIT

# Prefers the version that the project has installed. Others get the one that this action came with.
folder=$PWD
while [ -n "$folder" ] && [ ! -x "$folder/node_modules/.bin/windtunnel" ]; do folder=${folder%/*}; done
if [ -n "$folder" ]; then
  program=("$folder/node_modules/.bin/windtunnel")
else
  own=$(cd "$GITHUB_ACTION_PATH/../../.." && pwd)
  [ -d "$own/node_modules" ] || (cd "$own" && npm ci --ignore-scripts)
  program=(node "$own/bin/windtunnel.js")
fi

eval "set -- ${GATE_ARGUMENTS//$'\n'/ }"
"${program[@]}" gate --base "$GATE_BASE" "$@" --results "$out/results" --format markdown >"$text"
