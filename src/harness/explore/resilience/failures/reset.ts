import type { Failure, PlannedFault } from '../failure.ts';
import { isJobQueue } from '../survey.ts';

const USUAL_RESETS = { every: '250ms', lastMs: 1_500, delay: '50ms' };
/**
 * A reset harms a job only while the job or its acknowledgement is on the way. The delay makes that likely, and the pauses let the
 * worker take jobs again, so that each reset is another chance.
 */
const QUEUE_RESETS = { every: '2s', lastMs: 13_000, delay: '20ms' };
/** Time before the resets for which connections are slowed, so that short-lived ones are open and jobs are on their way. */
const SLOWED_MS = 1_500;
/**
 * Time at the end in which new connections are refused. Without links, retries cannot be counted in the row `restart`, because a
 * dead container loses its name and its address.
 */
const REFUSED_MS = 2_000;

export const reset: Failure = {
  name: 'reset',
  summary:
    'connections to the dependency are reset four times a second for 1.5 s. Those between a worker and its queue are reset every 2 s for 13 s. On a virtual network, new connections are then refused for 2 s',
  actsOn: 'link',
  isOutage: true,
  failsByChance: true,
  plan({ from, to, isShortLived }, { survey }) {
    const { isOnPackets } = survey;
    const isQueue = isJobQueue({ from, to }, survey);
    const resets = isQueue ? QUEUE_RESETS : USUAL_RESETS;
    const between = [from, to];
    const durationMs = resets.lastMs + (isOnPackets ? REFUSED_MS : 0);
    const delay: PlannedFault = {
      fault: { kind: 'latency', between, delay: resets.delay },
      offsetMs: -SLOWED_MS,
      durationMs: SLOWED_MS + durationMs,
    };
    const refusal: PlannedFault = {
      fault: { kind: 'partition', between, mode: 'cut' },
      offsetMs: resets.lastMs,
      durationMs: REFUSED_MS,
    };
    return {
      faults: [{ fault: { kind: 'reset', between, every: resets.every }, durationMs }],
      helpers: [...(isShortLived === true || isQueue ? [delay] : []), ...(isOnPackets ? [refusal] : [])],
    };
  },
  imitates: () => 'a proxy or firewall that cuts connections',
  describe: ({ to }) => `when connections to \`${to}\` are reset`,
  describePast: ({ to }) => `the resets of its connections to \`${to}\``,
};
