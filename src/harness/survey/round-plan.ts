// Plays rounds of single requests until their reader has enough. Each reader says what it needs, and none has a loop of its own.

import type { Clock } from '../../runtime/clock.ts';
import { MIN_REQUESTS } from '../observe/calls/attribution.ts';

/** The rounds up to the next look at their results. */
export interface RoundBatch {
  readonly rounds: number;
  /** No round of the batch begins after this time, except its first and the first three of all. Default: no limit. */
  readonly ms?: number;
}

export interface RoundProgress {
  readonly rounds: number;
  readonly batches: number;
  readonly elapsedMs: number;
}

export interface RoundPlan<Batch extends RoundBatch> {
  readonly first: Batch;
  /** Returns undefined if the rounds so far are enough. Default: the first batch is. */
  readonly planMore?: (progress: RoundProgress) => Promise<Batch | undefined>;
}

/** Resolves with the number of rounds, and rejects like its callbacks. @param playRound gets the round's number, from 1 */
export async function followPlan<Batch extends RoundBatch>(
  clock: Clock,
  { first, planMore }: RoundPlan<Batch>,
  playRound: (round: number, batch: Batch) => Promise<unknown>,
): Promise<number> {
  const startMs = clock.now();
  let rounds = 0;
  let batch: Batch | undefined = first;
  for (let batches = 1; batch !== undefined; batches++) {
    const lastRound = rounds + batch.rounds;
    const endMs = clock.now() + (batch.ms ?? Infinity);
    do await playRound(++rounds, batch);
    while (rounds < lastRound && (rounds < MIN_REQUESTS || clock.now() < endMs));
    batch = await planMore?.({ rounds, batches, elapsedMs: clock.now() - startMs });
  }
  return rounds;
}
