// Names an acknowledged write that a read lacks. A lost write sends its reader to the log and the disk, and a stale read to the
// read path, so each name needs its proof. Without one, the write gets both names.

import { majorityOf } from '../../runtime/majority.ts';
import { LOST_OR_STALE } from '../result/evidence.ts';
import { keyOf } from './models/model.ts';

export const STALE = 'missed by a stale read';
/** The fates of a missing write, the gravest first. Each is also the name of a count and of a symptom. */
export const FATES = ['lost', LOST_OR_STALE, STALE] as const;
export type Fate = (typeof FATES)[number];

/** The violation that each fate stands for. */
export const VIOLATION_NAMES: Readonly<Record<Fate, string>> = {
  lost: 'a lost write',
  [LOST_OR_STALE]: 'a lost write or a stale read',
  [STALE]: 'a stale read',
};

/** Explains the fate of an element that the last read lacks. */
export const MISSING_WORDS: Readonly<Record<Fate, string>> = {
  lost: 'acknowledged, but not in the final read',
  [LOST_OR_STALE]: 'acknowledged, but not in the last read: a lost write or a stale read',
  [STALE]: 'not in the final read although most members hold it: a stale read',
};

/** Returns, for each member that was read after the load, the values that it held under a key. */
export type MemberValues = (key: string | undefined) => readonly (readonly unknown[])[];

export const NO_MEMBERS: MemberValues = () => [];

/**
 * Returns the fate of a write that the final read lacks. A minority that holds the write may be a deposed leader, whose copy
 * will be discarded, or the only members that are up to date.
 * @param holds for each member that was read, whether it has the write
 */
export function judgeByMembers(holds: readonly boolean[]): Fate {
  const holders = holds.filter((has) => has).length;
  if (holders === 0) return 'lost';
  return holders >= majorityOf(holds.length) ? STALE : LOST_OR_STALE;
}

/** Returns a function that gives the fate of an element that the final read lacks. That function takes the element's `keyOf`. */
export function createFinalJudge(members: ReturnType<MemberValues>): (element: unknown) => Fate {
  let held: ReadonlySet<unknown>[] | undefined;
  return (element) => {
    held ??= members.map((values) => new Set(values.map(keyOf)));
    return judgeByMembers(held.map((values) => values.has(element)));
  };
}

export type FateCounts = { readonly lost: number } & { readonly [Name in Exclude<Fate, 'lost'>]?: number };

/** Counts the fates. Only `lost` is present with a count of 0. */
export function countFates(fates: readonly Fate[]): FateCounts {
  const counts: { lost: number } & Partial<Record<Fate, number>> = { lost: 0 };
  for (const fate of fates) counts[fate] = (counts[fate] ?? 0) + 1;
  return counts;
}

/** Whether a checker has counted a missing write, of any fate. */
export function hasMissingWrites(counts: Readonly<Record<string, number>>): boolean {
  return FATES.some((fate) => (counts[fate] ?? 0) > 0);
}
