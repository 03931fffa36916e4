import { Deadline } from '../deadline.ts';
import { checkFinalRegisters } from '../invariants/final-registers.ts';
import { NO_MEMBERS } from '../missing-writes.ts';
import { OperationStore } from '../linearizability/operation-store.ts';
import { registerModel } from '../models/register.ts';
import { checkRegisterTransactions } from '../transactions/register-order.ts';
import type { CheckerVerdict } from '../verdict.ts';
import { type Checker, type Examination, linearizable, listed, type Question } from './checker.ts';

export const register: Checker = {
  model: 'register',
  examine: (question) => linearizable(new OperationStore(), modelsOf(question)),
  examineWeaker: examineAsTransactions,
};

export const registerMap: Checker = {
  model: 'register-map',
  canShareKeys: true,
  examine: (question) => linearizable(new OperationStore(false, question.share), modelsOf(question)),
  examineWeaker: examineAsTransactions,
};

/** Transactions on several registers. For them, linearizability means strict serializability. */
export const registerTransactions: Checker = {
  model: 'rw-register',
  examine: examineAsTransactions,
  examineWeaker: examineAsTransactions,
};

const modelsOf = ({ initial, nilReadIsUnknown }: Question) =>
  initial.map((value) => registerModel({ initial: value, nilReadIsUnknown }));

function examineAsTransactions({ consistency, initial, nilReadIsUnknown }: Question): Examination {
  return listed(async (operations, limits) => {
    const final = checkFinalRegisters(operations, limits.memberValues ?? NO_MEMBERS);
    const deadline = new Deadline(limits);
    let verdict: CheckerVerdict | undefined;
    for (const value of initial) {
      const options = { consistency, initial: value ?? null, nilIsUnknown: nilReadIsUnknown };
      const next = await checkRegisterTransactions(operations, { ...deadline.limitsLeft, ...options });
      if (next.verdict !== 'violated') return [next, final].filter((each) => each !== undefined);
      verdict ??= next;
    }
    return [verdict, final].filter((each) => each !== undefined);
  });
}
