import { checkAppendLists } from '../invariants/append-lists.ts';
import { checkMonotonicAppend, checkMonotonicReads } from '../invariants/monotonic-reads.ts';
import { OperationList } from '../operation.ts';
import { ReadLists } from '../invariants/read-lists.ts';
import { checkTransactions } from '../transactions/check-transactions.ts';
import type { ConsistencyModel } from '../../history/promises.ts';
import { ListTransactions } from '../transactions/lists.ts';
import { TransactionSink } from '../transactions/sink.ts';
import { type Checker, type Examination, isAnswered, type Limits } from './checker.ts';

const examineTransactions: Checker['examine'] = ({ consistency }) =>
  transactions(new TransactionSink(new ListTransactions()), consistency);

export const append: Checker = {
  model: 'append',
  examine: ({ nilReadIsUnknown }) => appendLists(nilReadIsUnknown),
  examineWeaker: examineTransactions,
};

export const listTransactions: Checker = {
  model: 'list-append',
  examine: examineTransactions,
  examineWeaker: examineTransactions,
};

function appendLists(nilReadIsUnknown: boolean): Examination {
  const { shorten } = new ReadLists();
  const sink = new OperationList((operation) =>
    nilReadIsUnknown && !isAnswered(operation) ? { ...operation, outcome: 'fail' } : shorten(operation),
  );
  const check = async (limits: Limits) => {
    const { operations } = sink;
    const others = [checkMonotonicAppend(operations), checkMonotonicReads(operations)];
    return [await checkAppendLists(operations, limits), ...others.filter((verdict) => verdict !== undefined)];
  };
  return { sink, check };
}

function transactions(sink: TransactionSink, consistency: ConsistencyModel): Examination {
  return { sink, check: async (limits) => [await checkTransactions(sink, sink.data, { ...limits, consistency })] };
}
