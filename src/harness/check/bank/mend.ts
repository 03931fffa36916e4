// Mends one period by a subset sum. Annealing seldom finds such a set of changes, because each one alone is unlikely.

import { sum } from '../../../runtime/sum.ts';
import { isUnanswered, type Transfer } from './accounts.ts';
import { type Annealing, drawInstant, type Period } from './stretch.ts';
import { findSum, move, type Payment } from './sums.ts';

/** Steps for each size of a set, and for each round of the search. */
const STEPS_PER_ROUND = 2_000;

/** A transfer that enters the period, or, with its accounts swapped, one that leaves it for the next. */
interface Change extends Payment {
  readonly transfer: Transfer;
}

export interface Mended {
  readonly period: Period;
  readonly next: Period;
  readonly changed: ReadonlySet<Transfer>;
}

/**
 * Returns the period with unused transfers that explain its read. It may also trade transfers with the next period, if that is
 * wrong anyway, or has unanswered transfers and so is easy to mend. Undefined if no small set of changes was found.
 */
export function mendPeriod(
  [before, period, next]: readonly [Period, Period, Period],
  unused: readonly Transfer[],
  round: number,
  { random, effort, meanAmount }: Annealing,
): Mended | undefined {
  const mayTrade = next.missing.some((amount) => amount !== 0) || next.transfers.some(({ transfer }) => isUnanswered(transfer));
  const later = mayTrade ? next.transfers.map(({ transfer }) => transfer) : [];
  const entering = [...unused, ...later].filter(({ calledAt }) => calledAt < period.at);
  const leaving = mayTrade
    ? period.transfers.map(({ transfer }) => transfer).filter(({ returnedAt }) => returnedAt > period.at)
    : [];
  const changes: Change[] = [
    ...entering.map((transfer) => ({ transfer, from: transfer.from, to: transfer.to, amount: transfer.amount })),
    ...leaving.map((transfer) => ({ transfer, from: transfer.to, to: transfer.from, amount: transfer.amount })),
  ];
  // Small sets come first, beginning with one whose amounts would be twice the mean.
  const least = Math.ceil(sum(period.missing, Math.abs) / (4 * meanAmount));
  let found: ReturnType<typeof findSum<Change>> = 'gave up';
  for (let maxSize = least; found === 'gave up' && maxSize <= 2 * least + round / 3; maxSize += Math.ceil(maxSize / 4))
    found = findSum(changes, period.missing, effort, { maxSteps: STEPS_PER_ROUND * round, maxSize });
  if (!Array.isArray(found)) return undefined;
  const changed = new Set(found.map(({ transfer }) => transfer));
  const refill = (old: Period, start: number, candidates: readonly Transfer[]): Period => {
    const kept = old.transfers.filter(({ transfer }) => !changed.has(transfer));
    const added = candidates.filter((transfer) => changed.has(transfer));
    const missing = [...old.missing];
    for (const { transfer } of old.transfers) if (changed.has(transfer)) move(missing, transfer);
    for (const transfer of added) move(missing, transfer, -1);
    const placed = added.map((transfer) => {
      return { transfer, at: drawInstant(Math.max(start, transfer.calledAt), Math.min(old.at, transfer.returnedAt), random) };
    });
    return { ...old, transfers: [...kept, ...placed], missing: old.read === undefined ? old.missing : missing };
  };
  return { period: refill(period, before.at, entering), next: refill(next, period.at, leaving), changed };
}
