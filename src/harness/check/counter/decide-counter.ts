// Decides whether a counter that only grows is linearizable. The general search tries each order of the additions in flight, and
// each subset of the unanswered ones. Here only their sums between two reads matter.

import { known } from '../../../runtime/assert.ts';
import type { SearchOutcome } from '../conclude.ts';
import type { Conflict, Deciding } from '../models/model.ts';
import type { Operation } from '../operation.ts';
import { cutRises, layOutRises, type Rise, type Rises } from './rises.ts';
import { fillWithSplits, findSpareLimits } from './split-fill.ts';
import { type Filling, WholeFill } from './whole-fill.ts';

/**
 * A search that is stuck at a rise goes back and tries again, in rounds. Round n goes back 4 × 2^n rises, with a beam of 2^n
 * fillings. The last round takes tens of seconds at 50 clients.
 */
const MAX_ROUNDS = 8;
/** Rounds that stay well below the most spare additions that the totals allow. One spare too many shows only much later. */
const THRIFTY_ROUNDS = 2;
/** Most dead ends are the search's own fault, and earlier rounds repair them at less cost than a proof. */
const FIRST_PROVING_ROUND = 3;
/** The rounds take turns with these ratings, which were found by trial. Each has dead ends that the others avoid. */
const WORTHS_OF_SMALLEST = [1, 1.5, 0.5, 3];
const MIN_BRANCHES = 4;

/** Largest rise for which all sums are listed. Each addition then costs some microseconds. */
const MAX_SUM_BITS = 2 ** 16;

/** Gives up on negative or broken amounts, which the general search handles. */
export function* decideCounter(initial: number, required: readonly Operation[], optional: readonly Operation[]): Deciding {
  const reads = required.filter(({ f }) => f === 'read');
  const additions = [...required, ...optional].filter(({ f, input }) => f === 'add' && input !== 0);
  const isWhole = (value: unknown, least: number): boolean => Number.isSafeInteger(value) && (value as number) >= least;
  const isGrowing =
    additions.every(({ input }) => isWhole(input, 1)) && reads.every(({ output }) => isWhole(output ?? 0, initial));
  if (!isGrowing || !Number.isSafeInteger(initial)) return 'gave up';
  const layout = layOutRises(initial, reads, additions.sort(byCall));
  const disorder = findDisorder(layout);
  if (disorder !== undefined) return disorder;
  const needs = fillWithSplits(layout);
  if (needs.length < layout.rises.length) return explainSplitFill(layout, needs.length);
  if (additions.every(({ input }) => input === 1)) return 'found';
  return yield* searchFilling(layout, needs);
}

const byCall = (a: Operation, b: Operation): number => a.calledAt - b.calledAt;

/** Finds a read that returned less than an earlier one, or the same although an addition lay between them. */
function findDisorder({ rises, certain }: Rises): Conflict | undefined {
  for (const [at, { seenBy }] of rises.entries()) {
    const later = rises[at - 1]?.closing;
    if (later === undefined || later.calledAt < seenBy.returnedAt) continue;
    return { note: 'the total fell, although no addition is negative', required: [seenBy, later], optional: [], stuck: later };
  }
  const lost = certain.find(({ first, last }) => first > last);
  if (lost === undefined) return undefined;
  const { seenBy, closing } = known(rises[lost.last], 'a read began after the addition');
  const note = 'the total stayed the same, although an addition was acknowledged between the reads';
  return { note, required: [seenBy, lost.operation, closing], optional: [], stuck: closing };
}

function explainSplitFill(layout: Rises, end: number): Conflict {
  for (let length = 1; ; length *= 2) {
    const part = cutRises(layout, Math.max(0, end + 1 - length), end);
    if (length > end || fillWithSplits(part).length < part.rises.length) return conflictIn(part);
  }
}

function* searchFilling(layout: Rises, needs: readonly number[]): Deciding {
  const search = new WholeFill(layout);
  const limits = findSpareLimits(layout);
  /** The best filling before each rise. */
  const best: Filling[] = [search.start];
  function* fill(begin: number, end: number, round: number): Generator<number, boolean> {
    const branches = MIN_BRANCHES + 2 * round;
    const worthOfSmallest = WORTHS_OF_SMALLEST[round % WORTHS_OF_SMALLEST.length] as number;
    let fillings = [known(best[begin], 'the rises before were filled')];
    const spentBefore = known(fillings[0], 'there is one filling').spent;
    const path: Filling[] = [];
    for (let at = begin; at <= end; at++) {
      const before = search.steps;
      const limit = limits[at] as number;
      const thrifty = Math.max(spentBefore, ((needs[at] as number) + limit) / 2);
      const allowance = round <= THRIFTY_ROUNDS ? thrifty : limit;
      fillings = search.fill(at, fillings, { width: 2 ** round, branches, worthOfSmallest, allowance });
      yield search.steps - before;
      if (fillings[0] === undefined) return false;
      path.push(fillings[0]);
    }
    best.splice(begin + 1, Infinity, ...path);
    return true;
  }
  for (let at = 0; at < layout.rises.length; at++) {
    for (let round = 0; !(yield* fill(round === 0 ? at : Math.max(0, at - 4 * 2 ** round), at, round)); round++) {
      const conflict = round < FIRST_PROVING_ROUND ? undefined : yield* proveImpossible(layout, at, round);
      if (conflict !== undefined) return conflict;
      if (round === MAX_ROUNDS) return 'gave up';
    }
  }
  return 'found';
}

/** Searches ever more of the rises around `stuck` completely, as long as the beam of this round can hold all their fillings. */
function* proveImpossible(layout: Rises, stuck: number, round: number): Generator<number, Conflict | undefined> {
  const last = cutRises(layout, stuck, stuck);
  if (lacksSum(last)) return conflictIn(last);
  for (let length = 1; length <= 4 * 2 ** round; length *= 2) {
    const part = cutRises(layout, Math.max(0, stuck + 1 - length), Math.min(layout.rises.length, stuck + length) - 1);
    const outcome = yield* searchCompletely(part, 8 * 2 ** round);
    if (outcome === 'impossible') return conflictIn(part);
    if (outcome === 'gave up' || part.rises.length === layout.rises.length) break;
  }
  return undefined;
}

/** Whether no additions at all sum to the only rise of this part. Bit n of `sums` says that some of them sum to n. */
function lacksSum({ rises, certain, spare }: Rises): boolean {
  const { from, to } = known(rises[0], 'a part has a rise');
  const height = to - from;
  if (height > MAX_SUM_BITS) return false;
  let sums = 1n;
  for (const { amount } of [...certain, ...spare])
    if (amount <= height) sums = BigInt.asUintN(height + 1, sums | (sums << BigInt(amount)));
  return sums >> BigInt(height) === 0n;
}

function* searchCompletely(part: Rises, width: number): Generator<number, SearchOutcome> {
  const search = new WholeFill(part);
  let fillings = [search.start];
  for (let at = 0; at < part.rises.length; at++) {
    const before = search.steps;
    fillings = search.fill(at, fillings, { width, branches: width, worthOfSmallest: 1, allowance: Infinity });
    yield search.steps - before;
    if (search.hasDropped) return 'gave up';
    if (fillings.length === 0) return 'impossible';
  }
  return 'found';
}

function conflictIn({ rises, certain, spare }: Rises): Conflict {
  const { from } = known(rises[0], 'a part has a rise');
  const { to, closing } = rises.at(-1) as Rise;
  const reads = rises.flatMap((rise) => [rise.opening ?? [], rise.closing, rise.seenBy].flat());
  return {
    note: `no choice of the additions leads from ${from} to ${to}${rises.length > 1 ? ' through the totals between' : ''}`,
    required: [...new Set(reads), ...certain.map(({ operation }) => operation)],
    optional: spare.map(({ operation }) => operation),
    stuck: closing,
  };
}
