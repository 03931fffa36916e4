// Fault surroundings for a cluster without load.

import { systemClock } from '../../../runtime/clock.ts';
import { Random } from '../../../runtime/random.ts';
import type { FaultSurroundings } from '../../faults/system-control.ts';
import { ClusterWatch } from '../watch.ts';
import type { Cluster } from '../running-system.ts';

export function surroundingsOf(cluster: Cluster): FaultSurroundings {
  const watch = new ClusterWatch(cluster.events);
  return {
    clock: systemClock,
    system: cluster,
    everybody: cluster.nodes.map(({ id }) => ({ id, service: 'node', hasRoles: true })),
    witness: { operationsSucceeded: () => 1, highestLeaderTerm: () => watch.highestLeaderTerm },
    random: new Random(1),
    signal: new AbortController().signal,
  };
}
