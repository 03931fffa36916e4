// A steady load keeps a pool small, and uses each broken connection while the dependency is still down. So a burst on a slowed
// link first fills the pool, and then the load pauses until the dependency has long been back.

import type { Failure } from '../failure.ts';
import { ROUND_TRIP_MS } from './slow.ts';

/** The link is slowed this long before the burst, and this long after its start. */
const SLOWED_MS = { before: 400, after: 1_000 };
/** Time between the delay and the restart, in which the last requests end. */
const DRAIN_MS = 1_000;
const DOWN_MS = 1_000;
/** The load may go on this long before the time for recovery is over. */
const MAX_EARLY_MS = 1_000;

export const idleRestart: Failure = {
  name: 'idle-restart',
  summary:
    'a burst on a slowed link fills the pool. Then the load pauses while the dependency restarts, and for `--recovery` after that',
  actsOn: 'dependency',
  isOutage: true,
  recovery: { watchMs: 4_000, startSlackMs: 500 },
  skipsDetector: (kind) => ['amplifies', 'leaks'].includes(kind),
  appliesTo: ({ isShortLived }, { canPause }) => canPause && isShortLived !== true,
  plan({ to }, { survey, flowMs }) {
    const burstOffsetMs = -(SLOWED_MS.after + flowMs + DRAIN_MS);
    return {
      faults: [{ fault: { kind: 'crash', target: to }, durationMs: DOWN_MS }],
      helpers: survey.dependencies
        .filter((each) => each.to === to && survey.hasTraffic(each))
        .map(({ from }) => ({
          fault: { kind: 'latency', between: [from, to], delay: `${ROUND_TRIP_MS / 2}ms` },
          offsetMs: burstOffsetMs - SLOWED_MS.before,
          durationMs: SLOWED_MS.before + SLOWED_MS.after + flowMs,
        })),
      burstOffsetMs,
    };
  },
  overrunMs: ({ fault, recoveryMs, resumeMs = 0 }) => fault.endMs + Math.max(0, recoveryMs - MAX_EARLY_MS) - resumeMs,
  imitates: () => 'a restart at night',
  describe: ({ to }) => `when \`${to}\` restarts during a pause of the load`,
  describePast: ({ to }) => `the restart of \`${to}\` during a pause of the load`,
};
