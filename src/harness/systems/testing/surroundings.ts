// Fault surroundings for a system without load.

import { systemClock } from '../../../runtime/clock.ts';
import { Random } from '../../../runtime/random.ts';
import type { FaultSurroundings } from '../../faults/proofs/surroundings.ts';
import { SystemWatch } from '../watch.ts';
import type { RunningSystem } from '../running-system.ts';

export function surroundingsOf(system: RunningSystem): FaultSurroundings {
  const watch = new SystemWatch(system.events);
  return {
    clock: systemClock,
    system,
    everybody: system.members.map(({ id }) => ({ id, service: 'node', hasRoles: true })),
    witness: { operationsSucceeded: () => 1, highestLeaderTerm: () => watch.highestLeaderTerm },
    random: new Random(1),
    signal: new AbortController().signal,
  };
}
