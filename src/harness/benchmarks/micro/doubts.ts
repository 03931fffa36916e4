// Explains why a benchmark has no result: it failed, it does no work, or its counts vary.

import { isDeepStrictEqual } from 'node:util';
import type { Clock } from '../../../runtime/clock.ts';
import type { Microbenchmark } from '../../result/schema.ts';
import { timesAnEmptyCall } from './batch.ts';
import type { CountBenchmark, Counts } from './benchmark.ts';
import { checkCounts } from './check-counts.ts';
import type { ReadyBenchmark } from './ready-benchmark.ts';

/** A call that is faster than this cannot have done any work. */
const MIN_NANOSECONDS = 1;

/** Calls that take at least this long certainly do work, and are not compared with an empty call. */
const SURELY_WORK_NANOSECONDS = 100;

/** A call that takes at most this multiple of an empty call's time counts as doing no work. */
const LIKE_NOTHING = 1.25;

/** Error names that add nothing to their messages. */
const SAYS_NOTHING = /^(Suite)?Error$/;

export function failed(id: string, error: unknown): Microbenchmark {
  const text =
    error instanceof Error ? `${SAYS_NOTHING.test(error.name) ? '' : `${error.name}: `}${error.message}` : String(error);
  return { id, status: 'failed', error: text, samples: 0, operationsPerSample: 0 };
}

/**
 * Returns a reason if the median, in ns per operation, is too low for real work. Asynchronous calls are not compared with an
 * empty call, because a real asynchronous call is just as fast if its result is already available.
 */
export function doubtOf(benchmark: ReadyBenchmark, median: number, clock: Clock): string | undefined {
  if (median < MIN_NANOSECONDS)
    return `${median.toPrecision(2)} ns per operation is too fast for real work: the compiler may have optimised it away, so return its result`;
  const isSurelyWork = median * benchmark.operationsPerCall >= SURELY_WORK_NANOSECONDS;
  if (benchmark.kind === 'async' || isSurelyWork) return undefined;
  const times = timesAnEmptyCall(benchmark, clock);
  if (times > LIKE_NOTHING) return undefined;
  return `a call takes ${times.toFixed(2)} times as long as an empty function: the compiler may have optimised it away, so return its result`;
}

/** Runs a benchmark's `count` twice, and throws if the results differ or are invalid. */
export async function countTwice({ kind, count }: CountBenchmark | ReadyBenchmark): Promise<Counts | undefined> {
  if (kind === 'count' && typeof count !== 'function')
    throw new TypeError("a benchmark of the kind 'count' needs a function count() that returns { operations, counted }");
  if (count === undefined) return undefined;
  const [first, second] = [await count(), await count()];
  if (isDeepStrictEqual(first, second)) return checkCounts(first);
  throw new Error(
    `the benchmark's count() must be deterministic, but returned ${JSON.stringify(first)} and then ${JSON.stringify(second)}. Make it independent of time, randomness and earlier calls`,
  );
}
