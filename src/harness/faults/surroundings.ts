import type { Clock } from '../../runtime/clock.ts';
import type { Random } from '../../runtime/random.ts';
import type { Parts } from '../systems/parts.ts';
import type { Member, RunningMember, RunningSystem } from '../systems/running-system.ts';

/** What the run sees during a fault. */
interface FaultWitness {
  operationsSucceeded(): number;
  /** The highest term in which a member said that it leads, or 0. */
  highestLeaderTerm(): number;
}

export interface FaultSurroundings {
  readonly system: Parts &
    Pick<RunningSystem, 'unavailable'> & {
      readonly members: readonly Pick<RunningMember, 'id' | 'directHttpEndpoint' | 'furtherEndpoints'>[];
    };
  readonly everybody: readonly Member[];
  readonly witness: FaultWitness;
  readonly clock: Clock;
  /** Seeded. Each fault has a stream of its own. */
  readonly random: Random;
  /** Aborted when the run is to end. Anything that takes long should stop then. */
  readonly signal: AbortSignal;
  /** Aborted by Ctrl-C. Only for a system that the run removes, because others must be restored. */
  readonly interrupted?: AbortSignal | undefined;
}
