#!/usr/bin/env bash
# Installs the project's packages as the nearest lock file says. A project may have none.
set -euo pipefail

# Corepack fetches the version that package.json names. Node 25 and later do not bring it.
provide() {
  if "$1" --version >/dev/null 2>&1; then return; fi
  npm install --global --prefix "$RUNNER_TEMP/corepack" corepack
  export PATH="$RUNNER_TEMP/corepack/bin:$PATH"
  echo "$RUNNER_TEMP/corepack/bin" >>"$GITHUB_PATH"
}

root=$(git rev-parse --show-toplevel)
while :; do
  if [ -f pnpm-lock.yaml ]; then
    provide pnpm
    exec pnpm install --frozen-lockfile
  elif [ -f yarn.lock ]; then
    provide yarn
    if [[ $(yarn --version) == 1.* ]]; then exec yarn install --frozen-lockfile; fi
    exec yarn install --immutable
  elif [ -f package-lock.json ] || [ -f npm-shrinkwrap.json ]; then
    exec npm ci
  fi
  if [ . -ef "$root" ] || [ . -ef / ]; then break; fi
  cd ..
done
echo 'There is no lock file of npm, pnpm or yarn, so nothing is installed.'
