// Fills the rises of a counter as if an addition could be split between them. "Earliest deadline first" decides that without a
// search. If it fails, the history is wrong. If all amounts are 1, nothing is split, and its success proves the history right.

import { sum } from '../../../runtime/sum.ts';
import { type Addition, byReturn, groupByFirstRise, type Rises } from './rises.ts';

/**
 * Returns, for each rise, the least total of spare additions that the rises up to it need. The list ends before the first rise
 * that cannot be filled.
 */
export function fillWithSplits(layout: Rises): number[] {
  const arriving = groupByFirstRise(layout);
  const needs: number[] = [];
  let pending: { addition: Addition; left: number }[] = [];
  let nextSpare = 0;
  let offered = 0;
  let needed = 0;
  for (const [at, { from, to }] of layout.rises.entries()) {
    for (let spare = layout.spare[nextSpare]; spare !== undefined && spare.first <= at; spare = layout.spare[++nextSpare])
      offered += spare.amount;
    for (const addition of arriving(at)) pending.push({ addition, left: addition.amount });
    pending.sort((a, b) => byReturn(a.addition, b.addition));
    let room = to - from;
    for (const each of pending) {
      const taken = Math.min(room, each.left);
      each.left -= taken;
      room -= taken;
    }
    pending = pending.filter(({ left }) => left > 0);
    needed += room;
    if (needed > offered || (pending[0]?.addition.last ?? Infinity) <= at) break;
    needs.push(needed);
  }
  return needs;
}

/** Returns, for each rise, the highest total of spare additions up to it that leaves room for the certain ones. */
export function findSpareLimits({ rises, certain }: Rises): number[] {
  const due = Map.groupBy(certain, ({ last }) => last);
  let room = 0;
  const limits = rises.map(({ from, to }, at) => (room += to - from - sum(due.get(at) ?? [], ({ amount }) => amount)));
  for (let at = limits.length - 2; at >= 0; at--) limits[at] = Math.min(limits[at] as number, limits[at + 1] as number);
  return limits;
}
