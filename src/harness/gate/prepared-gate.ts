// The input and the output of the part of a gate that measures and judges.

import type { Series } from '../compare/rounds/play-rounds.ts';
import type { Gate } from '../result/documents/gate.ts';
import type { GateLists } from './lists/listed-ids.ts';
import type { GateContext } from './subjects/subject-group.ts';

/** Everything that a gate has read from the repository and from the machine. */
export interface PreparedGate extends Omit<GateContext, 'random' | 'profiles'> {
  readonly lists: GateLists;
  readonly lapsed: NonNullable<Gate['lapsed']>;
  readonly warnings?: readonly string[];
  readonly environment: Gate['environment'];
  readonly startMs: number;
  readonly startedWallMs: number;
}

export interface GateOutcome {
  readonly gate: Gate;
  readonly profiles: ReadonlyMap<string, string | Uint8Array>;
  /** The rounds of every metric, also of those that the gate does not list. Absent if it was interrupted before them. */
  readonly series?: readonly Series[];
}
