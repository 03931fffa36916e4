// Finds the longest time for which a call keeps the event loop, or the benchmark's probe, waiting.

import { setImmediate } from 'node:timers';
import type { Clock } from '../../../../runtime/clock.ts';
import { awaitAll } from '../../../../runtime/wait.ts';
import { yieldToEventLoop } from '../../../../runtime/yield-to-event-loop.ts';
import { keep } from '../batch.ts';
import { readThreadMs, watchCpuTime } from './cpu-time.ts';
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

/**
 * The machine is busy if this thread waits for a CPU for this share of the time. The writer or the collector's threads then wait
 * too, which would look like a stall. Only CPU time counts in that case.
 */
const BUSY_SHARE = 0.2;

/** Calls the operation for `durationMs`, and at least once. Rejects with the error of the operation or the probe. */
export async function findLongestStall(
  state: ReadyState,
  durationMs: number,
  { now, clock }: StallClocks,
): Promise<LongestStall> {
  const progress = { calls: 0, isOver: false };
  const longest = { ms: 0, cpuMs: 0 };
  const note = (ms: number, cpuMs: number): void => {
    longest.ms = Math.max(longest.ms, ms);
    longest.cpuMs = Math.max(longest.cpuMs, Math.min(ms, cpuMs));
  };
  const timeCpu = watchCpuTime();
  const clockStartMs = clock.now();
  const ownStartMs = now();
  let markedMs = ownStartMs;
  let markedCpuMs = readThreadMs();
  const endMs = markedMs + durationMs;
  const mark = (): number => {
    const nowMs = now();
    const cpuMs = readThreadMs();
    note(nowMs - markedMs, cpuMs - markedCpuMs);
    markedCpuMs = cpuMs;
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
      const cpuMs = await timeCpu(state.probe);
      note(now() - startMs, cpuMs);
      await yieldToEventLoop(undefined);
    }
  };
  setImmediate(watchTurns);
  await awaitAll([probe(), call().finally(() => (progress.isOver = true))]);
  const isBusy = now() - ownStartMs < (1 - BUSY_SHARE) * (clock.now() - clockStartMs);
  return { longestMs: isBusy ? longest.cpuMs : longest.ms, calls: progress.calls };
}
