// Finds the longest time for which a call keeps the event loop, or the benchmark's probe, waiting.

import { setImmediate } from 'node:timers';
import type { Clock } from '../../../../runtime/clock.ts';
import { awaitAll } from '../../../../runtime/wait.ts';
import { yieldToEventLoop } from '../../../../runtime/yield-to-event-loop.ts';
import { keep } from '../batch.ts';
import type { ReadyState } from './ready-state.ts';

export interface LongestStall {
  readonly longestMs: number;
  readonly calls: number;
}

interface StallClocks {
  /** Returns milliseconds without this thread's waits for a CPU. */
  readonly now: () => number;
  readonly clock: Pick<Clock, 'now'>;
}

/** Calls that are this short are watched in groups, because reading `now` takes longer than many operations. */
const GROUP_MS = 0.1;

/** Calls the operation for `durationMs`, and at least once. Rejects with the error of the operation or the probe. */
export async function findLongestStall(
  state: ReadyState,
  durationMs: number,
  { now, clock }: StallClocks,
): Promise<LongestStall> {
  const progress = { calls: 0, isOver: false };
  let longestMs = 0;
  let markedMs = now();
  const endMs = markedMs + durationMs;
  const mark = (): number => {
    const nowMs = now();
    longestMs = Math.max(longestMs, nowMs - markedMs);
    return (markedMs = nowMs);
  };
  const watchTurns = (): void => {
    if (progress.isOver) return;
    mark();
    setImmediate(watchTurns);
  };
  const call = async (): Promise<void> => {
    // A program could let the event loop turn between two calls, so each group of calls ends with a mark.
    do {
      const groupEndMs = clock.now() + GROUP_MS;
      do {
        keep(await state.operation());
        progress.calls++;
      } while (clock.now() < groupEndMs);
      if (state.probe !== undefined) await yieldToEventLoop(undefined);
    } while (mark() < endMs);
  };
  const probe = async (): Promise<void> => {
    while (state.probe !== undefined && !progress.isOver) {
      const startMs = now();
      await state.probe();
      longestMs = Math.max(longestMs, now() - startMs);
      await yieldToEventLoop(undefined);
    }
  };
  setImmediate(watchTurns);
  await awaitAll([probe(), call().finally(() => (progress.isOver = true))]);
  return { longestMs, calls: progress.calls };
}
