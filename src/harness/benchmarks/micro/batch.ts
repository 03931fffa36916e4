// Runs an operation in batches, and finds the batch size that makes a good sample.

import { known } from '../../../runtime/assert.ts';
import type { Clock } from '../../../runtime/clock.ts';
import { highMedianOf, medianOf } from '../../../runtime/median.ts';
import type { ReadyBenchmark } from './ready-benchmark.ts';
import { isThenable } from './thenable.ts';

/**
 * Target duration of a sample. It is long enough that reading the clock (about 50 ns) and a timer interrupt (a few us) do not
 * matter.
 */
const SAMPLE_MS = 2;

/** Limit on the calls in a sample. No real operation needs more to last 2 ms. */
export const MAX_CALLS = 10_000_000;

/** Receives results, so that the compiler cannot drop the work. */
const sink: { value: unknown } = { value: undefined };

/** Makes its calls. Returns a promise if one of them did, so a caller must await any result but undefined. */
export type Batch = () => undefined | Promise<void>;

let awaitedCalls = 0;

/** Returns how many calls of this process's batches have returned a promise so far. */
export function countAwaited(): number {
  return awaitedCalls;
}

export function batchOf({ operation, timeCalls }: Pick<ReadyBenchmark, 'operation' | 'timeCalls'>, calls: number): Batch {
  if (timeCalls !== undefined) return async () => void (await timeCalls(calls));
  return () => callTimes(operation, calls);
}

/** Every result is tested, because a cache or a buffer returns a promise from only some of its calls. */
function callTimes(operation: () => unknown, calls: number): ReturnType<Batch> {
  for (let call = 1; call <= calls; call++) {
    const result = operation();
    if (isThenable(result)) return awaitTimes(result, operation, calls - call);
    sink.value = result;
  }
  return undefined;
}

async function awaitTimes(first: PromiseLike<unknown>, operation: () => unknown, calls: number): Promise<void> {
  awaitedCalls++;
  sink.value = await first;
  for (let call = 0; call < calls; call++) {
    const result = operation();
    if (isThenable(result)) {
      awaitedCalls++;
      sink.value = await result;
    } else sink.value = result;
  }
}

/** Returns a result, and keeps it so that the compiler cannot drop the work. */
export function keep<T>(result: T): T {
  sink.value = result;
  return result;
}

/** Forgets the last result, so that its memory does not burden the next benchmark. */
export function emptySink(): void {
  sink.value = undefined;
}

/**
 * Runs several different operations through the synchronous loop before any is measured. If the loop had only ever called one
 * operation, V8 would inline that operation and might remove its work. That would favour the first benchmark. After priming,
 * every operation is an opaque call, which adds 2-3 ns to every result.
 */
export function primeLoops(): void {
  let count = 0;
  for (const operation of [() => count++, () => [count], () => `${count}`]) void callTimes(operation, 5_000);
  emptySink();
}

/**
 * Number of calls in one comparison with an empty function. They take at least 0.1 ms, so that reading the clock does not matter.
 */
const COMPARED_CALLS = 20_000;
const COMPARISONS = 21;

/** Empty functions, used in rotation, because a loop that always calls the same empty function is optimised away. */
const EMPTY_OPERATIONS: readonly (() => unknown)[] = [() => undefined, () => null, () => false, () => 0];

/**
 * Returns the time of a synchronous call as a multiple of an empty call's. Takes the median of 21 back-to-back comparisons,
 * because a shared machine's speed can halve at any moment. Requires `primeLoops`, or the empty call is optimised away.
 */
export function timesAnEmptyCall({ operation }: ReadyBenchmark, clock: Clock): number {
  const msOf = (each: () => unknown) => {
    const startMs = clock.now();
    void callTimes(each, COMPARED_CALLS);
    return clock.now() - startMs;
  };
  const ratios = Array.from({ length: COMPARISONS }, (_, at) => {
    const empty = known(EMPTY_OPERATIONS[at % EMPTY_OPERATIONS.length], 'within them');
    return msOf(operation) / msOf(empty);
  });
  return medianOf(ratios);
}

/**
 * Finds how many calls last about `sampleMs`, 1 to `MAX_CALLS`, and warms the operation up. Runs batches for `budgetMs`, and at
 * least one batch. The result comes from the last batches, because the code is compiled by then. If only some calls return a promise,
 * a sample gets enough calls to include one of them.
 * @throws Error if even `MAX_CALLS` calls take no measurable time
 */
export async function calibrate(
  benchmark: Parameters<typeof batchOf>[0],
  clock: Pick<Clock, 'now'>,
  budgetMs: number,
  signal: AbortSignal,
  sampleMs = SAMPLE_MS,
): Promise<number> {
  const endMs = clock.now() + budgetMs;
  const recent: number[] = [];
  const awaitedBefore = awaitedCalls;
  let allCalls = 0;
  let calls = 1;
  do {
    const startMs = clock.now();
    await batchOf(benchmark, calls)();
    const elapsedMs = clock.now() - startMs;
    allCalls += calls;
    // Fail here, or tinybench would sample forever, because it stops only when its samples add up to its budget.
    if (elapsedMs === 0 && calls === MAX_CALLS)
      throw new Error(
        `${calls} calls took no time: the benchmark's work may have been optimised away. Return the result of the work from the benchmark's function`,
      );
    recent.push(callsPerSample(calls, elapsedMs, sampleMs));
    if (recent.length > 5) recent.shift();
    // A batch of microseconds predicts one of milliseconds badly, so grow the batch at most tenfold at a time.
    calls = Math.min(calls * 10, callsPerSample(calls, elapsedMs, sampleMs));
  } while (clock.now() < endMs && !signal.aborted);
  const awaited = awaitedCalls - awaitedBefore;
  if (awaited === 0 || awaited === allCalls) return highMedianOf(recent);
  // The last batches may all have missed the promises, and would then ask for a sample that lasts seconds.
  const byMean = callsPerSample(allCalls, clock.now() - (endMs - budgetMs), sampleMs);
  return Math.min(MAX_CALLS, Math.max(byMean, Math.round(allCalls / awaited)));
}

function callsPerSample(calls: number, elapsedMs: number, sampleMs: number): number {
  const wanted = elapsedMs > 0 ? Math.round((calls * sampleMs) / elapsedMs) : MAX_CALLS;
  return Math.min(MAX_CALLS, Math.max(1, wanted));
}
