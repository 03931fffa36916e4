import { conclude } from '../conclude.ts';
import { Deadline } from '../deadline.ts';
import { checkAcknowledgedWrites } from '../invariants/acknowledged-writes.ts';
import { checkTransactions, type TransactionOptions } from '../transactions/check-transactions.ts';
import { SetTransactions } from '../transactions/sets.ts';
import { keyOf } from '../models/model.ts';
import type { Operation } from '../operation.ts';
import { REMEDIES } from '../remedies.ts';
import type { CheckerVerdict } from '../verdict.ts';
import { type Checker, isAnswered, listed } from './checker.ts';

export const set: Checker = {
  model: 'set',
  examine: ({ nilReadIsUnknown }) =>
    listed(
      async (operations, limits) => [
        ...(operations.some(({ key }) => key !== undefined) ? [] : [checkAcknowledgedWrites(operations, limits.memberValues)]),
        await checkSet(operations, limits),
      ],
      nilReadIsUnknown ? isAnswered : undefined,
    ),
  examineWeaker: ({ consistency, nilReadIsUnknown }) =>
    listed(
      async (operations, limits) => [await checkSet(operations, { ...limits, consistency })],
      nilReadIsUnknown ? isAnswered : undefined,
    ),
};

/** A read does not show which add of a repeated element it saw, so the first check orders no read after such an add. */
async function checkSet(operations: readonly Operation[], options: TransactionOptions): Promise<CheckerVerdict> {
  const deadline = new Deadline(options);
  const verdict = await checkTransactions(operations, new SetTransactions(), options);
  if (verdict.verdict !== 'valid') return verdict;
  const merged = mergeRepeatedAdds(operations);
  if (merged.length === operations.length) return verdict;
  const strict = await checkTransactions(merged, new SetTransactions(), {
    ...deadline.limitsLeft,
    consistency: 'strict-serializable',
  });
  if (strict.verdict === 'valid') return verdict;
  if (options.consistency === undefined) return strict;
  const guessed = await checkTransactions(operations, new SetTransactions(true), deadline.limitsLeft);
  if (guessed.verdict !== 'violated') return guessed;
  const reason = 'elements were added more than once, so the checker cannot tell which add each read saw';
  const gap = { unexamined: operations.length - merged.length, reason, remedy: REMEDIES.uniqueValues };
  return { checker: verdict.checker, counts: verdict.counts, ...conclude(undefined, [gap]) };
}

/** Replaces the adds of one element by a single one. The element appears between their first call and their first return. */
function mergeRepeatedAdds(operations: readonly Operation[]): Operation[] {
  const merged: Operation[] = [];
  const places = new Map<unknown, number>();
  for (const operation of operations) {
    const { f, key, input, outcome, returnedAt, returnedNs } = operation;
    const element = f === 'add' && outcome !== 'fail' ? keyOf([key, input]) : operation;
    const at = places.getOrInsertComputed(element, () => merged.length);
    const first = merged[at];
    if (first === undefined) merged.push(operation);
    else if (returnedAt < first.returnedAt) merged[at] = { ...first, outcome, returnedAt, returnedNs };
  }
  return merged;
}
