#!/usr/bin/env bash
# Allows user namespaces, which Ubuntu restricts and the sandbox needs. The setting holds for the whole machine, so it is
# changed only on GitHub's own runners, which are discarded after the job.
set -euo pipefail

setting=kernel.apparmor_restrict_unprivileged_userns
[ "$(sysctl -n "$setting" 2>/dev/null)" = 1 ] || exit 0
if [ "${RUNNER_ENVIRONMENT:-}" = github-hosted ] && sudo -n sysctl -w "$setting=0"; then exit 0; fi
echo "::warning::This runner restricts user namespaces, so an ordinary user gets no sandbox. Its owner can run: sudo sysctl -w $setting=0"
