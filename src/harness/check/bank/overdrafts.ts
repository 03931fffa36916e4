// Decides whether the transfers between two reads can take effect one by one, without taking an account below zero.

import type { SearchOutcome } from '../conclude.ts';
import { Search } from '../linearizability/search.ts';
import { layOut } from '../linearizability/timeline.ts';
import type { Effort } from '../deadline.ts';
import { END, type Transfer } from './accounts.ts';
import { bankModel, STEPS_PER_TRY, toOperation } from './model.ts';
import { move } from './sums.ts';

/** Searches for an order of all the transfers that keeps real time, and overdraws no account. */
export function findCoveredOrder(
  start: readonly number[],
  transfers: readonly Transfer[],
  effort: Effort,
  maxSteps: number,
): SearchOutcome {
  const byCall = transfers.toSorted((a, b) => a.calledAt - b.calledAt);
  effort.steps += start.length + 4 * transfers.length;
  if (isCoveredLate(start, byCall)) return 'found';
  const operations = byCall.map((transfer) => toOperation({ ...transfer, returnedAt: Math.min(transfer.returnedAt, END) }));
  const search = new Search(layOut(bankModel(start), operations, []));
  const status = search.run(Math.ceil(maxSteps / STEPS_PER_TRY));
  effort.steps += STEPS_PER_TRY * (search.steps + transfers.length);
  if (status === 'running') return 'gave up';
  return status === 'linearizable' ? 'found' : 'impossible';
}

/** Whether it is enough to let each transfer take effect as late as it can, unless an account needs its money sooner. */
function isCoveredLate(start: readonly number[], byCall: readonly Transfer[]): boolean {
  const balances = [...start];
  const inFlight = new Set<Transfer>();
  const leftAfter = ({ from, amount }: Transfer): number => (balances[from] as number) - amount;
  const pay = (transfer: Transfer): boolean => {
    inFlight.delete(transfer);
    while (leftAfter(transfer) < 0) {
      const inflows = [...inFlight].filter(({ to }) => to === transfer.from);
      const [richest] = inflows.sort((a, b) => leftAfter(b) - leftAfter(a));
      if (richest === undefined || !pay(richest)) return false;
    }
    move(balances, transfer);
    return true;
  };
  let called = 0;
  for (const due of byCall.toSorted((a, b) => Math.min(a.returnedAt, END) - Math.min(b.returnedAt, END))) {
    for (; (byCall[called]?.calledAt ?? due.returnedAt) < due.returnedAt; called++) inFlight.add(byCall[called] as Transfer);
    if (inFlight.has(due) && !pay(due)) return false;
  }
  return true;
}
