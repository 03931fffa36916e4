import { WHOLE_SNAPSHOTS } from '../../history/promises.ts';
import { bankStartOf } from '../bank/accounts.ts';
import { checkBank } from '../bank/check-bank.ts';
import { Deadline } from '../deadline.ts';
import { checkByKey } from '../linearizability/by-key.ts';
import { type Checker, type Examination, isAnswered, listed, type Question } from './checker.ts';

export const bank: Checker = { model: 'bank', examine, examineWeaker: examine, weaker: WHOLE_SNAPSHOTS };

function examine({ initial: [first = null], consistency, nilReadIsUnknown }: Question): Examination {
  const start = first === null ? undefined : bankStartOf(first);
  const allowsStaleReads = consistency !== 'strict-serializable';
  return listed(
    async (operations, limits) => {
      const deadline = new Deadline(limits);
      return [await checkByKey(operations, (each) => checkBank(each, start, { ...deadline.limitsLeft, allowsStaleReads }))];
    },
    nilReadIsUnknown ? isAnswered : undefined,
  );
}
