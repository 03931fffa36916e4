import type { Arrivals } from './schedule.ts';

/**
 * One generator's part of a load: part number `index` (from 0) of `of` parts. It gets every `of`-th item, beginning at `index`.
 */
export interface Share {
  readonly index: number;
  readonly of: number;
}

export const WHOLE: Share = { index: 0, of: 1 };

/** Number of items that a part gets. If they do not divide evenly, the first parts get one more. */
export function partOf(count: number, { index, of }: Share): number {
  return Math.floor((count + of - 1 - index) / of);
}

/** Returns every `of`-th arrival, beginning with the `index`-th. */
export function arrivalsOfShare(arrivals: Arrivals, { index, of }: Share): Arrivals {
  let passOver = index;
  return () => {
    for (; passOver > 0; passOver--) if (arrivals() === undefined) return undefined;
    passOver = of - 1;
    return arrivals();
  };
}
