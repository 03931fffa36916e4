import type { Failure } from '../failure.ts';

export const restart: Failure = {
  name: 'restart',
  summary: 'the dependency is killed, and starts again after 2 s',
  actsOn: 'dependency',
  isOutage: true,
  plan: ({ to }) => ({ faults: [{ fault: { kind: 'crash', target: to }, durationMs: 2_000 }] }),
  imitates: () => 'a crash',
  describe: ({ to }) => `while \`${to}\` is down`,
  describePast: ({ to }) => `the restart of \`${to}\``,
};
