import type { Failure } from '../failure.ts';
import { ON_PACKETS, whyNoOpenConnection } from './obstacles.ts';

/**
 * Most callers drop a dead connection at their first timeout. The others get a longer failure, which covers gRPC's shortest
 * keepalive of 10 s and its default timeout of 20 s.
 */
export const DEAD_MS = { usual: 7_000, longer: 35_000 };

export const deadConnections: Failure = {
  name: 'dead-connections',
  summary:
    'open connections go silent without a reset, as after a failover, while new ones work. They are reset after 7 s, or after 35 s if the caller still uses them. Only for callers that keep connections open, on links',
  actsOn: 'link',
  isOutage: true,
  failsByChance: true,
  whyLeftOut(dependency, { isOnPackets, dropsPackets }) {
    if (dropsPackets === true) return 'this test cannot drop packets, as --drop-packets asks';
    return isOnPackets ? ON_PACKETS : whyNoOpenConnection(dependency);
  },
  plan: ({ from, to }, { watchesLonger }) => ({
    faults: [
      { fault: { kind: 'dead-connections', between: [from, to] }, durationMs: watchesLonger ? DEAD_MS.longer : DEAD_MS.usual },
    ],
  }),
  imitates: () => 'a failover behind a proxy that keeps the old connections open',
  describe: ({ to }) => `while its old connections to \`${to}\` are dead`,
  describePast: ({ to }) => `the death of its connections to \`${to}\``,
};
