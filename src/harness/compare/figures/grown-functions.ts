// Finds the functions that take more time in HEAD's profile than in BASE's.

import { sum } from '../../../runtime/sum.ts';

export interface FunctionTime {
  /** Identifies the function in both commits, so it has no line. Entries with the same key are added up. */
  readonly key: string;
  /** For one request or operation. */
  readonly time: number;
}

export interface FunctionGain<Entry> {
  /** The function's first entry in HEAD. */
  readonly entry: Entry;
  readonly base: number;
  readonly head: number;
}

/** Returns the functions that have grown by both the factor and the time, the largest gain first. */
export function findGrownFunctions<Entry extends FunctionTime>(
  before: readonly FunctionTime[],
  after: readonly Entry[],
  min: { readonly factor: number; readonly time: number },
): FunctionGain<Entry>[] {
  const inBase = Map.groupBy(before, ({ key }) => key);
  const timeOf = (entries: readonly FunctionTime[] = []): number => sum(entries, ({ time }) => time);
  return [...Map.groupBy(after, ({ key }) => key)]
    .map(([key, own]) => ({ entry: own[0] as Entry, base: timeOf(inBase.get(key)), head: timeOf(own) }))
    .filter(({ base, head }) => head >= Math.max(min.factor * base, base + min.time))
    .sort((a, b) => b.head - b.base - (a.head - a.base));
}
