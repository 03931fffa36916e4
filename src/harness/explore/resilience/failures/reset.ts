import type { Failure, PlannedFault } from '../failure.ts';

const RESETS_MS = 1_500;
/** Time before the resets for which short-lived connections are slowed, so that some are open. */
const SLOWED_MS = 1_500;
/**
 * Time at the end in which new connections are refused. Without links, retries cannot be counted in the row `restart`, because a
 * dead container loses its name and its address.
 */
const REFUSED_MS = 2_000;

export const reset: Failure = {
  name: 'reset',
  summary: 'its connections are reset four times a second, for 1.5 s. On packets, new ones are then refused for 2 s',
  actsOn: 'link',
  isOutage: true,
  failsByChance: true,
  plan({ from, to, isShortLived }, { survey: { isOnPackets } }) {
    const between = [from, to];
    const durationMs = RESETS_MS + (isOnPackets ? REFUSED_MS : 0);
    const delay: PlannedFault = {
      fault: { kind: 'latency', between, delay: '50ms' },
      offsetMs: -SLOWED_MS,
      durationMs: SLOWED_MS + durationMs,
    };
    const refusal: PlannedFault = {
      fault: { kind: 'partition', between, mode: 'cut' },
      offsetMs: RESETS_MS,
      durationMs: REFUSED_MS,
    };
    return {
      faults: [{ fault: { kind: 'reset', between, every: '250ms' }, durationMs }],
      helpers: [...(isShortLived === true ? [delay] : []), ...(isOnPackets ? [refusal] : [])],
    };
  },
  imitates: () => 'a proxy or firewall that cuts connections',
  describe: ({ to }) => `when connections to \`${to}\` are reset`,
  describePast: ({ to }) => `the resets of its connections to \`${to}\``,
};
