import { checkAcknowledgedWrites } from '../invariants/acknowledged-writes.ts';
import { checkTransactions } from '../transactions/check-transactions.ts';
import { SetTransactions } from '../transactions/sets.ts';
import { TransactionSink } from '../transactions/sink.ts';
import { type Checker, isAnswered, listed } from './checker.ts';
import { transactions } from './lists.ts';

export const set: Checker = {
  model: 'set',
  examine: ({ nilReadIsUnknown }) =>
    listed(
      async (operations, limits) => [
        ...(operations.some(({ key }) => key !== undefined) ? [] : [checkAcknowledgedWrites(operations, limits.memberValues)]),
        await checkTransactions(operations, new SetTransactions(), limits),
      ],
      nilReadIsUnknown ? isAnswered : undefined,
    ),
  examineWeaker: ({ consistency, nilReadIsUnknown }) =>
    transactions(new TransactionSink(new SetTransactions(nilReadIsUnknown)), consistency),
};
