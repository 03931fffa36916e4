import type { Failure } from '../failure.ts';

/** Time before the stop for which the replica's dependencies are slowed, so that it has requests in flight. */
export const SLOWED_MS = 1_500;
const STOPPED_MS = 1_000;

export const deploy: Failure = {
  name: 'deploy',
  summary:
    'one of two or more replicas gets its stop signal. Its dependencies are slowed first, so that it has requests in flight',
  actsOn: 'replica',
  isOutage: false,
  isBasic: true,
  plan: ({ from: replica, to: service }, { survey }) => ({
    faults: [{ fault: { kind: 'restart', target: replica }, durationMs: STOPPED_MS }],
    helpers: survey.dependencies
      .filter(({ from }) => from === service)
      .map(({ to }) => ({
        fault: { kind: 'latency', between: [replica, to], delay: '150ms' },
        offsetMs: -SLOWED_MS,
        durationMs: SLOWED_MS + STOPPED_MS,
      })),
  }),
  describe: ({ from }) => `when \`${from}\` is stopped gracefully`,
  describePast: ({ from }) => `the restart of \`${from}\``,
};
