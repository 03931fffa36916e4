import { checkAcknowledgedWrites } from '../invariants/acknowledged-writes.ts';
import { checkTransactions } from '../transactions/check-transactions.ts';
import { SetTransactions } from '../transactions/sets.ts';
import { TransactionSink } from '../transactions/sink.ts';
import { keyOf } from '../models/model.ts';
import type { Operation } from '../operation.ts';
import type { CheckerVerdict } from '../verdict.ts';
import { type Checker, isAnswered, type Limits, listed, shareTime } from './checker.ts';
import { transactions } from './lists.ts';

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
    transactions(new TransactionSink(new SetTransactions(nilReadIsUnknown)), consistency),
};

/** A read does not show which add of a repeated element it saw, so the first check orders no read after such an add. */
async function checkSet(operations: readonly Operation[], limits: Limits): Promise<CheckerVerdict> {
  const remaining = shareTime(limits);
  const verdict = await checkTransactions(operations, new SetTransactions(), limits);
  if (verdict.verdict !== 'valid') return verdict;
  const merged = mergeRepeatedAdds(operations);
  if (merged.length === operations.length) return verdict;
  const again = await checkTransactions(merged, new SetTransactions(), remaining());
  return again.verdict === 'valid' ? verdict : again;
}

/** Replaces the adds of one element by a single one. The element appears between their first call and their first return. */
function mergeRepeatedAdds(operations: readonly Operation[]): Operation[] {
  const merged: Operation[] = [];
  const places = new Map<unknown, number>();
  for (const operation of operations) {
    const { f, key, input, outcome, returnedAt, returnedNs } = operation;
    const element = f === 'add' && outcome !== 'fail' ? keyOf([key, input]) : operation;
    const at = places.get(element) ?? merged.length;
    places.set(element, at);
    const first = merged[at];
    if (first === undefined) merged.push(operation);
    else if (returnedAt < first.returnedAt) merged[at] = { ...first, outcome, returnedAt, returnedNs };
  }
  return merged;
}
