// What a search for the highest rate needs of the system that it tries.

import type { RateTry } from '../../result/parts/max-rate.ts';
import type { TrySize } from './try-scenario.ts';

export interface TryOrder extends TrySize {
  readonly purpose: 'try' | 'confirmation' | 'probe';
  /** Time without load before the try. */
  readonly restMs: number;
}

export interface PlayedTry {
  readonly tried: RateTry;
  /** Whether the search must stop, and report this try. */
  readonly endsSearch: boolean;
  /** Estimate of the time that an iteration takes without a queue. Undefined if none succeeded. */
  readonly iterationMs: number | undefined;
  /** Operations that got no response, and on which the system may still be working. */
  readonly unanswered: number;
}

export interface TriedSystem<Played extends PlayedTry> {
  /** Whether every try starts a new system, which needs no recovery. */
  readonly isFresh: boolean;
  play(order: TryOrder): Promise<Played>;
  /** Replaces the system by a new one. Absent if the run does not own it. */
  readonly restart?: (() => Promise<void>) | undefined;
}
