import type { Failure } from '../failure.ts';

export const silent: Failure = {
  name: 'silent',
  summary: 'nothing passes for a second longer than `--timeout`',
  actsOn: 'link',
  isOutage: true,
  isBasic: true,
  isSilent: true,
  plan: ({ from, to }, { timeoutMs }) => ({
    faults: [{ fault: { kind: 'hold', between: [from, to] }, durationMs: timeoutMs + 1_000 }],
  }),
  describe: ({ to }) => `while \`${to}\` is silent`,
  describePast: ({ to }) => `the silence of \`${to}\``,
};
