// Decides whether some of a set of payments add up to a given change of balances: a subset sum with one equation for each account.

import type { SearchOutcome } from '../conclude.ts';
import type { Effort } from '../deadline.ts';

export interface Payment {
  /** Numbers of two different accounts. */
  readonly from: number;
  readonly to: number;
  /** An integer above 0. */
  readonly amount: number;
}

/** The search is recursive, so a larger set would overflow the stack. */
const MAX_CHOSEN = 1_000;

/** Applies a payment to `balances` in place, or undoes it, and returns `balances`. */
export function move(balances: number[], { from, to, amount }: Payment, direction: 1 | -1 = 1): number[] {
  balances[from] = (balances[from] as number) - direction * amount;
  balances[to] = (balances[to] as number) + direction * amount;
  return balances;
}

/** Adds `amounts` to `balances` in place, or subtracts them, and returns `balances`. */
export function addTo(balances: number[], amounts: readonly number[], direction: 1 | -1 = 1): number[] {
  for (let account = 0; account < balances.length; account++)
    balances[account] = (balances[account] as number) + direction * (amounts[account] as number);
  return balances;
}

export interface SumLimits {
  readonly maxSteps: number;
  /** Largest subset that is tried. Default: as many as the stack allows. */
  readonly maxSize?: number;
}

/** Returns a subset of `payments` that adds up to `change`, or why there is none. */
export function findSum<Each extends Payment>(
  payments: readonly Each[],
  change: readonly number[],
  effort: Effort,
  { maxSteps, maxSize = MAX_CHOSEN }: SumLimits,
): Each[] | Exclude<SearchOutcome, 'found'> {
  const chosen: Each[] = [];
  let isCutShort = false;
  const until = effort.steps + maxSteps;
  const missing = [...change];
  // For each account, the payments into it and out of it, and the amount of those that are neither chosen nor ruled out.
  const inflows = Map.groupBy(payments, ({ to }) => to);
  const outflows = Map.groupBy(payments, ({ from }) => from);
  const freeIn = missing.map(() => 0);
  const freeOut = missing.map(() => 0);
  const free = new Set<Payment>();
  const setFree = (payment: Payment, isFree: boolean): void => {
    const amount = isFree ? payment.amount : -payment.amount;
    freeIn[payment.to] = (freeIn[payment.to] as number) + amount;
    freeOut[payment.from] = (freeOut[payment.from] as number) + amount;
    if (isFree) free.add(payment);
    else free.delete(payment);
  };
  for (const payment of payments) setFree(payment, true);
  effort.steps += 4 * payments.length;

  const slackOf = (account: number): number => {
    const amount = missing[account] as number;
    if (amount === 0) return Number.POSITIVE_INFINITY;
    return ((amount > 0 ? freeIn[account] : freeOut[account]) as number) - Math.abs(amount);
  };
  /** Rises with the sum of squares of what is missing after the payment. */
  const restAfter = ({ from, to, amount }: Payment): number =>
    amount * (amount + (missing[from] as number) - (missing[to] as number));

  const choose = (): SearchOutcome => {
    let tightest = 0;
    for (let account = 1; account < missing.length; account++) if (slackOf(account) < slackOf(tightest)) tightest = account;
    if (slackOf(tightest) === Number.POSITIVE_INFINITY) return 'found';
    if (slackOf(tightest) < 0) return 'impossible';
    if (effort.steps > until) return 'gave up';
    // A payment mends two accounts at most.
    if (chosen.length + missing.filter((amount) => amount !== 0).length / 2 > Math.min(maxSize, MAX_CHOSEN)) {
      isCutShort = true;
      return 'impossible';
    }
    // The set needs one of these payments. Try the sets with the first, then those with the second but not the first, and so on.
    const all = ((missing[tightest] as number) > 0 ? inflows : outflows).get(tightest) ?? [];
    const candidates = all.filter((payment) => free.has(payment)).sort((a, b) => restAfter(a) - restAfter(b));
    effort.steps += missing.length + 4 * all.length;
    const tried: Payment[] = [];
    for (const payment of candidates) {
      setFree(payment, false);
      if (tried.some(({ from, to, amount }) => from === payment.from && to === payment.to && amount === payment.amount)) continue;
      tried.push(payment);
      move(missing, payment, -1);
      chosen.push(payment);
      const outcome = choose();
      if (outcome !== 'impossible') return outcome;
      chosen.pop();
      move(missing, payment);
    }
    for (const payment of candidates) setFree(payment, true);
    return 'impossible';
  };
  const outcome = choose();
  if (outcome === 'found') return chosen;
  return isCutShort ? 'gave up' : outcome;
}
