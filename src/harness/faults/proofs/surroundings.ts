import type { Clock } from '../../../runtime/clock.ts';
import type { Random } from '../../../runtime/random.ts';
import type { Parts } from '../../systems/parts.ts';
import type { Member, RunningMember } from '../../systems/running-system.ts';

/** Observations that the run makes during a fault. */
interface FaultWitness {
  /** Undefined if the traffic is a test's own, which nobody counts. Such a test may begin its traffic only during the fault. */
  operationsSucceeded(): number | undefined;
  /** The highest term in which a member said that it leads, or 0. */
  highestLeaderTerm(): number;
}

export interface FaultSurroundings {
  readonly system: Parts & {
    readonly members: readonly Pick<RunningMember, 'id' | 'directHttpEndpoint' | 'furtherEndpoints'>[];
  };
  readonly everybody: readonly Member[];
  readonly witness: FaultWitness;
  readonly clock: Clock;
  /** Seeded random numbers. Each fault has its own stream. */
  readonly random: Random;
  /** Aborted when the run is to end. Anything that takes long should stop then. */
  readonly signal: AbortSignal;
  /**
   * Aborted by Ctrl-C. Set only for a system that the run removes afterwards. A fault on any other system must be fully undone,
   * even after Ctrl-C.
   */
  readonly interrupted?: AbortSignal | undefined;
}
