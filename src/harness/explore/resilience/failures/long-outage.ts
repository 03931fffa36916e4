import type { Failure } from '../failure.ts';

const DOWN_MS = 60_000;

export const longOutage: Failure = {
  name: 'long-outage',
  summary: 'the dependency is killed, and stays down for a minute',
  actsOn: 'dependency',
  isOutage: true,
  // A back-off that doubles may wait for as long again as the outage has lasted.
  maxBackoffMs: DOWN_MS,
  // These detectors would repeat the whole minute for what the short rows show too.
  skipsDetectors: ['spreads', 'amplifies', 'leaks'],
  plan: ({ to }) => ({ faults: [{ fault: { kind: 'crash', target: to }, durationMs: DOWN_MS }] }),
  describe: ({ to }) => `while \`${to}\` is down for a minute`,
  describePast: ({ to }) => `the long outage of \`${to}\``,
};
