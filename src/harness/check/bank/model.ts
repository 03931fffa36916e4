// A bank as an object for the general search for a linearization. That search is exhaustive, but suits only a few clients.

import type { Model } from '../models/model.ts';
import { objectModel, roleOfChange } from '../models/object-model.ts';
import type { Operation } from '../operation.ts';
import type { BalancesRead, Transfer } from './accounts.ts';
import { move, type Payment } from './sums.ts';

/** A step of the general search copies and compares balances, which takes about as long as so many steps of `Effort`. */
export const STEPS_PER_TRY = 50;

/** Returns the model for operations that `toOperation` has made. */
export function bankModel(start: readonly number[]): Model {
  return objectModel<readonly number[]>({
    name: 'bank',
    initial: start,
    role: roleOfChange,
    observes: ({ f }) => f === 'read-all',
    step(balances, { f, input, output }) {
      if (f === 'read-all')
        return (output as number[]).every((seen, account) => seen === balances[account]) ? balances : undefined;
      const payment = input as Payment;
      return (balances[payment.from] as number) < payment.amount ? undefined : move([...balances], payment);
    },
    describe: ({ f }) => f,
  });
}

export function toOperation(timed: Transfer | BalancesRead): Operation {
  const { operation, calledAt, returnedAt } = timed;
  if ('balances' in timed) return { ...operation, calledAt, returnedAt, output: timed.balances };
  return {
    ...operation,
    calledAt,
    returnedAt,
    input: { from: timed.from, to: timed.to, amount: timed.amount },
    output: undefined,
  };
}
