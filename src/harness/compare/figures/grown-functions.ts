// Finds the functions that take more time in HEAD's profile than in BASE's.

import { sum } from '../../../runtime/sum.ts';

export interface FunctionTime {
  /** Identifies the function in both commits, so it has no line. Entries with the same key are added up. */
  readonly key: string;
  /** For one request or operation. */
  readonly time: number;
}

export interface FunctionGain<Entry> {
  /** The entry of HEAD that has gained the time. */
  readonly entry: Entry;
  readonly base: number;
  readonly head: number;
}

/** The profile of a load is noisy, so a function must grow by this factor, and by this share of the profile's time. */
export const MIN_PROFILE_GAIN = { factor: 1.5, share: 0.1 } as const;

/** Returns the functions that have grown by both the factor and the time, the largest gain first. */
export function findGrownFunctions<Entry extends FunctionTime>(
  before: readonly FunctionTime[],
  after: readonly Entry[],
  min: { readonly factor: number; readonly time: number },
): FunctionGain<Entry>[] {
  const inBase = Map.groupBy(before, ({ key }) => key);
  const gains: FunctionGain<Entry>[] = [];
  for (const [key, own] of Map.groupBy(after, (each) => each.key)) {
    const former = inBase.get(key) ?? [];
    const base = sum(former, ({ time }) => time);
    const head = sum(own, ({ time }) => time);
    if (head >= Math.max(min.factor * base, base + min.time))
      gains.push({ entry: findGainer(former, own, head - base), base, head });
  }
  return gains.sort((a, b) => b.head - b.base - (a.head - a.base));
}

/**
 * The anonymous functions of a file share a key, and the hottest need not be the one that grew. If BASE has 30 ms and HEAD has 30
 * and 25, the second is new. So this returns the entry whose time, less the gain, is closest to 0 or to a time of BASE.
 */
function findGainer<Entry extends FunctionTime>(before: readonly FunctionTime[], after: readonly Entry[], gain: number): Entry {
  const formerTimes = [0, ...before.map(({ time }) => time)];
  const mismatch = ({ time }: Entry): number => Math.min(...formerTimes.map((former) => Math.abs(time - gain - former)));
  return after.reduce((best, each) => (mismatch(each) < mismatch(best) ? each : best));
}
