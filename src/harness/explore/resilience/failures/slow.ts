import type { Failure } from '../failure.ts';

/** Time that the failure adds to a round trip. */
export const ROUND_TRIP_MS = 100;

export const slow: Failure = {
  name: 'slow',
  summary: 'each round trip takes 100 ms longer. The cell has the median before and during it',
  actsOn: 'link',
  isOutage: false,
  isBasic: true,
  addsDelay: true,
  plan: ({ from, to }) => ({
    faults: [{ fault: { kind: 'latency', between: [from, to], delay: `${ROUND_TRIP_MS / 2}ms` }, durationMs: 4_000 }],
  }),
  describe: ({ to }) => `while \`${to}\` is slow`,
  describePast: ({ to }) => `the delay to \`${to}\``,
};
