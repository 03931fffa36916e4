// Runs asynchronous code in virtual time, and adds up what it counts for several seeds.

import type { Counts } from '../../harness/benchmarks/micro/benchmark.ts';
import { type Clock, sleep } from '../../runtime/clock.ts';
import { Random } from '../../runtime/random.ts';
import { sum } from '../../runtime/sum.ts';
import { settle, VirtualClock } from '../../runtime/virtual-clock.ts';

const MAX_VIRTUAL_MS = 120_000;

/** Turns of the event loop that work may take without setting a timer. */
const MAX_IDLE_TURNS = 10_000;

/** The counts of one seed. They need not be whole numbers. */
export type Trial = (clock: Clock, random: Random) => Promise<Pick<Counts, 'operations' | 'counted'>>;

/** @throws what `work` throws; Error if it does not end */
export async function runInVirtualTime<T>(work: (clock: Clock) => Promise<T>, clock = new VirtualClock(1_000_000)): Promise<T> {
  const startMs = clock.now();
  let isOver = false;
  const end = (): void => void (isOver = true);
  const result = work(clock);
  void result.then(end, end);
  for (let idleTurns = 0; idleTurns < MAX_IDLE_TURNS && clock.now() - startMs < MAX_VIRTUAL_MS; clock.fireNext()) {
    // Sessions send their frames in a `setImmediate`. Promises settle first, so that ours runs after theirs.
    await new Promise((resolve) => process.nextTick(resolve));
    await settle();
    if (isOver) return result;
    idleTurns = clock.pendingTimers === 0 ? idleTurns + 1 : 0;
  }
  throw new Error(
    `the simulation had not ended after ${Math.round(clock.now() - startMs)} virtual ms. Look for a promise that never settles, or a timer that is not set on the injected clock`,
  );
}

/** Runs a trial once for each seed, and returns the sums. */
export async function countOverSeeds(trial: Trial, seeds: number, firstSeed = 1): Promise<Counts> {
  const trials: Counts[] = [];
  for (let seed = firstSeed; seed < firstSeed + seeds; seed++)
    trials.push(await runInVirtualTime((clock) => trial(clock, new Random(seed))));
  const byName = Map.groupBy(
    trials.flatMap(({ counted }) => Object.entries(counted)),
    ([name]) => name,
  );
  return {
    operations: sum(trials, ({ operations }) => operations),
    counted: Object.fromEntries([...byName].map(([name, all]) => [name, Math.round(sum(all, ([, value]) => value))])),
  };
}

/** Resolves with the milliseconds that `work` takes. */
export async function timeWork(clock: Clock, work: () => Promise<unknown>): Promise<number> {
  const startMs = clock.now();
  await work();
  return clock.now() - startMs;
}

/** Starts operations at a fixed rate, and resolves with the sum of their times in milliseconds. */
export async function runArrivals(
  clock: Clock,
  { operations, gapMs }: { readonly operations: number; readonly gapMs: number },
  operate: (index: number) => Promise<unknown>,
): Promise<number> {
  const times = Array.from({ length: operations }, async (_, index) => {
    await sleep(clock, index * gapMs);
    return timeWork(clock, () => operate(index));
  });
  return sum(await Promise.all(times));
}
