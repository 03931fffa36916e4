// A steady load keeps a pool small, and uses each broken connection while the dependency is still down. So a burst on a slowed
// link first fills the pool, and then the load pauses until the dependency has long been back.

import { plural } from '../../../../runtime/numbers.ts';
import type { Failure } from '../failure.ts';
import { ROUND_TRIP_MS } from './slow.ts';
import type { RateChange } from '../row-plan.ts';
import { whyNoOpenConnection } from './obstacles.ts';

/** A burst has `factor` times the load's rate, within these limits. On a slowed link, it needs about ten connections. */
const BURST = { durationMs: 250, factor: 4, minRate: 80, maxRate: 400 };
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
    'the dependency restarts while its connections are idle. First, it is slowed during a burst of requests, so that the caller fills its connection pool. The load then pauses for the restart, plus the time of `--recovery`',
  actsOn: 'dependency',
  isOutage: true,
  loadLevel: 'light',
  recovery: { watchMs: 4_000, startSlackMs: 500 },
  // Only requests that the burst itself has delayed can meet the failure.
  skipsDetector: (kind) => ['spreads', 'hangs', 'needs-optional', 'amplifies', 'leaks'].includes(kind),
  whyLeftOut: (dependency, { whyRateFixed }) => whyRateFixed ?? whyNoOpenConnection(dependency),
  plan({ to }, { survey, flowMs, missedPremise, timeoutMs, comebackMs, recoveryMs }) {
    const burstOffsetMs = -(SLOWED_MS.after + flowMs + (missedPremise ? timeoutMs + flowMs : DRAIN_MS));
    const changes: RateChange[] = [
      { atMs: burstOffsetMs, rate: (usual) => Math.max(usual, BURST.minRate, Math.min(BURST.maxRate, BURST.factor * usual)) },
      { atMs: burstOffsetMs + BURST.durationMs, rate: () => 0 },
      { atMs: DOWN_MS + comebackMs + recoveryMs, rate: (usual) => usual },
    ];
    return {
      faults: [{ fault: { kind: 'crash', target: to }, durationMs: DOWN_MS }],
      helpers: survey.dependencies
        .filter((each) => each.to === to && survey.hasTraffic(each))
        .map(({ from }) => ({
          fault: { kind: 'latency', between: [from, to], delay: `${ROUND_TRIP_MS / 2}ms` },
          offsetMs: burstOffsetMs - SLOWED_MS.before,
          durationMs: SLOWED_MS.before + SLOWED_MS.after + flowMs,
        })),
      load: { changes },
    };
  },
  whyUntested({ row, fault, operations, resumeMs = 0 }) {
    const { length } = operations
      .flatMap(({ calls }) => calls)
      .filter(({ startMs, endMs }) => endMs >= fault.startMs && startMs < resumeMs - 1);
    if (length === 0) return undefined;
    return `${plural(length, 'request')} of the burst had not ended when \`${row.to}\` was killed, so its connections were not idle: raise --timeout`;
  },
  overrunMs: ({ fault, recoveryMs, resumeMs = 0 }) => fault.endMs + Math.max(0, recoveryMs - MAX_EARLY_MS) - resumeMs,
  imitates: () => 'a restart at night',
  describe: ({ to }) => `when \`${to}\` restarts during a pause of the load`,
  describePast: ({ to }) => `the restart of \`${to}\` during a pause of the load`,
};
