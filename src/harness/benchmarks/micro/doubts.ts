// Why a benchmark has no result: it failed, it does no work, or its counts vary.

import { isDeepStrictEqual } from 'node:util';
import type { Clock } from '../../../runtime/clock.ts';
import type { Microbenchmark } from '../../result/schema.ts';
import { timesAnEmptyCall } from './batch.ts';
import type { Counts } from './benchmark.ts';
import type { ReadyBenchmark } from './ready-benchmark.ts';

/** Real work takes at least this long. */
const MIN_NANOSECONDS = 1;

/** An empty call never takes this long, so slower operations are not compared with one. */
const SURELY_WORK_NANOSECONDS = 100;

/** Work that adds less than a quarter to an empty call cannot be told from none. */
const LIKE_NOTHING = 1.25;

/** Error names that add nothing to their messages. */
const SAYS_NOTHING = /^(Suite)?Error$/;

export function failed(id: string, error: unknown): Microbenchmark {
  const text =
    error instanceof Error ? `${SAYS_NOTHING.test(error.name) ? '' : `${error.name}: `}${error.message}` : String(error);
  return { id, status: 'failed', error: text, samples: 0, operationsPerSample: 0 };
}

/**
 * Why the median, in ns per operation, is too low for real work. Asynchronous calls are not
 * compared with an empty one: if their answer is already there, they are as fast.
 */
export function doubtOf(benchmark: ReadyBenchmark, median: number, clock: Clock): string | undefined {
  if (median < MIN_NANOSECONDS) return `${median.toPrecision(2)} ns per operation is less than any work takes: optimised away?`;
  const isSurelyWork = median * benchmark.operationsPerCall >= SURELY_WORK_NANOSECONDS;
  if (benchmark.kind === 'async' || isSurelyWork) return undefined;
  const times = timesAnEmptyCall(benchmark, clock);
  if (times > LIKE_NOTHING) return undefined;
  return `a call takes ${times.toFixed(2)} times as long as one that does nothing: optimised away?`;
}

/** Counts are compared exactly, so they must not vary. */
export async function countTwice({ count }: Pick<ReadyBenchmark, 'count'>): Promise<Counts | undefined> {
  if (count === undefined) return undefined;
  const [first, second] = [await count(), await count()];
  if (isDeepStrictEqual(first, second)) return first;
  throw new Error(`counted ${JSON.stringify(first)}, and then ${JSON.stringify(second)}: what is counted must be deterministic`);
}
