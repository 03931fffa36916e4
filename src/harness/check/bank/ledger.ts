// Proves a bank's history wrong by conditions that every order must meet. A history that meets them all may still be wrong.

import { firstWhere } from '../../../runtime/bisect.ts';
import type { SearchOutcome } from '../conclude.ts';
import type { Operation } from '../operation.ts';
import type { Effort } from '../deadline.ts';
import { type BalancesRead, type BankHistory, isUnanswered, type Money, type Timed, type Transfer } from './accounts.ts';
import { addTo, findSum, move } from './sums.ts';

export interface Impossibility {
  readonly reason: string;
  /** The last one shows when the error happened. */
  readonly involved: readonly Operation[];
}

/** Maximum number of transfers in an explanation. */
const SHOWN = 3;

/** The transfers between two moments: the number of those that certainly took effect, and those that may have. */
interface Between {
  readonly certain: number;
  readonly possible: readonly Transfer[];
  /** The change of each account that the certain transfers do not explain. */
  readonly missing: readonly number[];
}

export class Ledger {
  readonly #history: BankHistory;
  readonly #money: Money;
  readonly #effort: Effort;
  readonly #readsByReturn: readonly BalancesRead[];
  /** The reads that meet the conditions of `refute`. */
  readonly #cleared = new Set<BalancesRead>();

  constructor(history: BankHistory, money: Money, effort: Effort) {
    this.#history = history;
    this.#money = money;
    this.#effort = effort;
    this.#readsByReturn = history.reads.toSorted((a, b) => a.returnedAt - b.returnedAt);
  }

  /**
   * Compares every read and every transfer with the least and the most that an account can hold at that time, given the money in
   * flight. This needs no search.
   */
  findOutOfBounds(): Impossibility | undefined {
    const { start, transfers, reads } = this.#history;
    const timed = [...transfers, ...reads];
    const calls = timed.toSorted((a, b) => a.calledAt - b.calledAt);
    const returns = timed.filter((each) => !isUnanswered(each)).sort((a, b) => a.returnedAt - b.returnedAt);
    const begun = new Flows(start.length);
    const ended = new Flows(start.length);
    const endedAtCall = new Map<Timed, Flows>();
    let called = 0;
    // A read says more than an overdraft, which lost transfers cause too.
    let overdraft: Impossibility | undefined;
    for (const returned of returns) {
      for (let next = calls[called]; next !== undefined && next.calledAt < returned.returnedAt; next = calls[++called]) {
        if ('balances' in next) endedAtCall.set(next, ended.copy());
        else begun.add(next);
      }
      if ('balances' in returned) {
        const settled = endedAtCall.get(returned) as Flows;
        endedAtCall.delete(returned);
        const isOutside = (balance: number, account: number) => {
          const change = balance - (start[account] as number);
          return (
            change < settled.paidIn(account) - begun.paidOut(account) || change > begun.paidIn(account) - settled.paidOut(account)
          );
        };
        if (returned.balances.some(isOutside)) return unexplained(returned, this.#between(undefined, returned));
        continue;
      }
      ended.add(returned);
      const most = (start[returned.from] as number) + begun.paidIn(returned.from) - ended.paidOut(returned.from);
      if (most >= 0 || overdraft !== undefined) continue;
      const { names, coins } = this.#money;
      const reason = `account ${names[returned.from]} was overdrawn: after this transfer, it held ${most / coins} at most`;
      overdraft = { reason, involved: [returned.operation] };
    }
    return overdraft;
  }

  /**
   * Searches for the transfers that explain a read, and for those that lead to it from the read before.
   * @param trustsStart whether the initial balances are known
   */
  refute(read: BalancesRead, maxSteps: number, trustsStart = true): Impossibility | undefined {
    if (this.#cleared.has(read)) return undefined;
    const solve = ({ possible, missing }: Between): SearchOutcome => {
      const found = findSum(possible, missing, this.#effort, { maxSteps });
      return Array.isArray(found) ? 'found' : found;
    };
    const sinceStart = this.#between(undefined, read);
    const alone = trustsStart ? solve(sinceStart) : 'found';
    if (alone === 'impossible') return unexplained(read, sinceStart);
    const earlier = this.#readsByReturn[firstWhere(this.#readsByReturn, ({ returnedAt }) => returnedAt > read.calledAt) - 1];
    const sinceEarlier = earlier && this.#between(earlier, read);
    const together = sinceEarlier === undefined ? 'found' : solve(sinceEarlier);
    if (alone === 'found' && together === 'found') this.#cleared.add(read);
    if (earlier === undefined || sinceEarlier === undefined || together !== 'impossible') return undefined;
    const reason = 'the balances do not follow from those of an earlier read: transfers that it had seen are missing';
    return { reason, involved: [...shown(sinceEarlier), earlier.operation, read.operation] };
  }

  /** @param earlier a read that returned before `later` was called; undefined for the beginning */
  #between(earlier: BalancesRead | undefined, later: BalancesRead): Between {
    const { start, transfers } = this.#history;
    const missing = addTo([...later.balances], earlier?.balances ?? start, -1);
    const possible: Transfer[] = [];
    let certain = 0;
    for (const transfer of transfers) {
      if (transfer.calledAt > later.returnedAt) break;
      if (transfer.returnedAt < (earlier?.calledAt ?? -1)) continue;
      if (transfer.calledAt > (earlier?.returnedAt ?? -1) && transfer.returnedAt < later.calledAt) {
        move(missing, transfer, -1);
        certain++;
      } else possible.push(transfer);
    }
    this.#effort.steps += transfers.length / 4;
    return { certain, possible, missing };
  }
}

function unexplained(read: BalancesRead, between: Between): Impossibility {
  const reason = `no combination of the ${between.possible.length} transfers in flight explains the balances, given the ${between.certain} that had succeeded`;
  return { reason, involved: [...shown(between), read.operation] };
}

function shown({ possible }: Between): Operation[] {
  return possible.slice(0, SHOWN).map(({ operation }) => operation);
}

/** The money that some transfers have paid into each account, and out of it. */
class Flows {
  /** Two totals for each account. */
  readonly #totals: Float64Array;

  constructor(accounts: number) {
    this.#totals = new Float64Array(2 * accounts);
  }

  add({ from, to, amount }: Transfer): void {
    this.#totals[2 * to] = this.paidIn(to) + amount;
    this.#totals[2 * from + 1] = this.paidOut(from) + amount;
  }

  paidIn(account: number): number {
    return this.#totals[2 * account] as number;
  }

  paidOut(account: number): number {
    return this.#totals[2 * account + 1] as number;
  }

  copy(): Flows {
    const copy = new Flows(this.#totals.length / 2);
    copy.#totals.set(this.#totals);
    return copy;
  }
}
