import type { Failure } from '../failure.ts';

const DOWN_MS = 60_000;

export const longOutage: Failure = {
  name: 'long-outage',
  summary: 'the dependency is killed, and stays down for a minute',
  actsOn: 'dependency',
  isOutage: true,
  // A back-off that doubles may wait for as long again as the outage has lasted.
  recovery: { maxBackoffMs: DOWN_MS, startSlackMs: 4_000 },
  // These detectors would repeat the whole minute for what the short rows show too.
  skipsDetector: (kind) => ['spreads', 'amplifies', 'leaks'].includes(kind),
  plan: ({ to }) => ({ faults: [{ fault: { kind: 'crash', target: to }, durationMs: DOWN_MS }] }),
  imitates: () => 'a maintenance window',
  describe: ({ to }) => `while \`${to}\` is down for a minute`,
  describePast: ({ to }) => `the long outage of \`${to}\``,
};
