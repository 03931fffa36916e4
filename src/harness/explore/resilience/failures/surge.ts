import type { Failure } from '../failure.ts';
import { OVERLOAD, planPatience } from '../overload.ts';

const FACTOR = 3;
/** A flow spreads its requests over time, so its surge is longer, by at most this much. */
const MAX_EXTENSION_MS = 10_000;

export const surge: Failure = {
  name: 'surge',
  summary: 'the load triples for 4 s',
  actsOn: 'system',
  ...OVERLOAD,
  whyLeftOut: (_, { whyRateFixed }, { whyCapacityUnknown }) =>
    whyRateFixed ?? (whyCapacityUnknown && `no surge can overload the system here, because ${whyCapacityUnknown}`),
  plan(_, context) {
    const { giveUpMs, triggerMs } = planPatience(context);
    const changes = [
      { atMs: 0, rate: (usual: number) => FACTOR * usual },
      { atMs: triggerMs + Math.min(context.flowMs, MAX_EXTENSION_MS), rate: (usual: number) => usual },
    ];
    return { faults: [], load: { changes, giveUpMs } };
  },
  imitates: () => 'a spike of traffic from callers that retry',
  describe: () => 'in a surge of the load',
  describePast: () => 'a surge of the load',
};
