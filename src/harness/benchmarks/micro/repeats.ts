// Joins the repeats of a benchmark. The samples of one repeat share their compiled code and the machine's speed of that moment, so
// their own interval is far narrower than the difference between two runs.

import { known } from '../../../runtime/assert.ts';
import { sum } from '../../../runtime/sum.ts';
import type { Microbenchmark } from '../../result/schema.ts';

const REPEATS = 3;
/** A shorter time only serves to see whether a benchmark runs. */
const MIN_REPEAT_MS = 50;
/** A figure has not settled if the ends of its spread differ by more than this factor. */
const MAX_SETTLED_RATIO = 1.5;

export function countRepeats(timeBudgetMs: number): number {
  return timeBudgetMs >= REPEATS * MIN_REPEAT_MS ? REPEATS : 1;
}

/**
 * Returns the figures of the middle repeat, with the spread of all. Repeats that were still warming up are left out if two
 * others were warm. A repeat without a time, such as a failed one, decides alone.
 * @param repeats at least one, in order. Only the first has counts
 */
export function joinRepeats(repeats: readonly Microbenchmark[]): Microbenchmark {
  const untimed = repeats.find(({ nanoseconds }) => nanoseconds === undefined);
  if (untimed !== undefined) return untimed;
  const warm = repeats.filter(({ unsettled }) => unsettled !== 'warming up');
  const used = warm.length >= 2 ? warm : repeats;
  const timesOf = ({ nanoseconds }: Microbenchmark) => known(nanoseconds, 'all repeats have times');
  const sorted = used.toSorted((a, b) => timesOf(a).median - timesOf(b).median);
  const { unsettled: _, ...middle } = known(sorted[(sorted.length - 1) >> 1], 'there is a repeat');
  const times = used.map(timesOf);
  const ends = times.flatMap(({ interval95 }) => interval95);
  const repeatMedians = times.map(({ median }) => median);
  const unsettled = judgeSettling(used.length, warm.length, ends);
  const quietTimes = repeats.flatMap((each) => each.quietTimes ?? []);
  const counts = repeats[0]?.counts;
  return {
    ...middle,
    nanoseconds: {
      ...timesOf(middle),
      min: Math.min(...times.map(({ min }) => min)),
      max: Math.max(...times.map(({ max }) => max)),
      interval95: [Math.min(...ends), Math.max(...ends)],
    },
    samples: sum(used, ({ samples }) => samples),
    repeatMedians,
    ...(quietTimes.length > 0 && { quietTimes }),
    ...(unsettled && { unsettled }),
    ...(counts && { counts }),
  };
}

function judgeSettling(repeats: number, warmRepeats: number, ends: readonly number[]): Microbenchmark['unsettled'] {
  if (repeats === 1) return 'measured once';
  if (warmRepeats < repeats) return 'warming up';
  if (Math.max(...ends) > MAX_SETTLED_RATIO * Math.min(...ends)) return 'wide spread';
  return undefined;
}
