// Checks accounts that only transfers change, like Jepsen's `bank` checker: the total never
// changes, and no balance is negative. In addition, each read must follow from the transfers and
// from the previous read. This finds wrong transfers that keep the total, and balances that go back
// in time.

import { systemClock } from '../../../runtime/clock.ts';
import { known } from '../../../runtime/assert.ts';
import { yieldToEventLoop } from '../../../runtime/yield-to-event-loop.ts';
import { nameOf } from '../../history/value.ts';
import { checkLinearizability, type LinearizabilityOptions } from '../linearizability/linearizability.ts';
import { describeValue, type Model } from '../models/model.ts';
import { objectModel, roleOfChange } from '../models/object-model.ts';
import type { Operation } from '../operation.ts';
import { HistoryStructureError } from '../operation.ts';
import { type CheckerVerdict, contradicted } from '../verdict.ts';
import { firstWhere } from '../../../runtime/bisect.ts';
import { sum } from '../../../runtime/sum.ts';
import { REMEDIES } from '../remedies.ts';
import { conclude, noEvidence } from '../conclude.ts';

/** Initial balance of each account, by name. Integers, at least 0. */
export type BankStart = ReadonlyMap<string, number>;

interface BankOptions extends Pick<LinearizabilityOptions, 'timeLimitMs' | 'clock' | 'signal'> {
  /** If true, a read only has to show the right total. A final read must still include all transfers. */
  readonly allowsStaleReads?: boolean;
}

/**
 * The accounts of a bank, and the scale of its amounts. Amounts are counted in the smallest unit ("coins"), so they are integers.
 */
interface Money {
  readonly names: readonly string[];
  /** The index of each account name in `names`. */
  readonly positions: ReadonlyMap<string, number>;
  /** Factor that turns the history's amounts into integers: 100 if amounts have cents. */
  readonly coins: number;
}

interface Transfer {
  readonly operation: Operation;
  /** `from` and `to` are indexes into `Money.names`. */
  readonly from: number;
  readonly to: number;
  readonly amount: number;
}

interface BalancesRead {
  readonly operation: Operation;
  readonly balances: readonly number[];
}

/** Maximum subsets of transfers to try for one read. Takes about a millisecond. */
const MAX_TRIES = 20_000;
const YIELD_AFTER_READS = 200;
/** Step limit of the search for a total order of a small history. Takes less than a second. */
const MAX_STEPS = 200_000;
/**
 * If the initial balances are unknown, all possibilities are tried only if at most this many transfers overlap the first read.
 */
const MAX_UNDECIDED = 8;

/** Parses a history's `initial` into account balances. @throws HistoryStructureError if it is missing or invalid */
export function bankStartOf(initial: unknown): BankStart {
  if (Array.isArray(initial) && initial.length > 0 && initial.every((each) => Number.isSafeInteger(each) && each >= 0))
    return new Map(initial.map((each: number, account) => [String(account), each]));
  const { accounts, balance } = (initial ?? {}) as Partial<Record<'accounts' | 'balance', unknown>>;
  const counts = Number.isSafeInteger(accounts) && (accounts as number) >= 1;
  if (counts && Number.isSafeInteger(balance) && (balance as number) >= 0) {
    return new Map(Array.from({ length: accounts as number }, (_, account) => [String(account), balance as number]));
  }
  const reason = `a bank needs initial: { accounts, balance } with two integers, not ${describeValue(initial)}`;
  throw new HistoryStructureError(0, reason);
}

/**
 * Checks `transfer` ({ from, to, amount }) and `read-all` operations, in the order of their invocation. A `read-all`
 * returns an array, or an object by account. Returns `unknown` without a successful read, or when time runs out.
 * `counts.unexplained` counts the reads that were not checked because too many transfers were in flight.
 * @param start initial balances; undefined: derived from the first read
 * @throws HistoryStructureError for other functions or values; the signal's reason when aborted
 */
export async function checkBank(
  operations: readonly Operation[],
  start: BankStart | undefined,
  options: BankOptions = {},
): Promise<CheckerVerdict> {
  const money = moneyOf(operations, start);
  const { starts, isComplete } =
    start === undefined
      ? possibleStarts(operations, money)
      : { starts: [[...start.values()].map((each) => each * money.coins)], isComplete: true };
  let first: CheckerVerdict | undefined;
  for (const possible of starts) {
    const verdict = await new Bank(operations, money, possible, options).check();
    if (verdict.verdict !== 'violated') return verdict;
    first ??= verdict;
  }
  if (isComplete) return known(first, 'there is at least one start');
  // Not all possible initial balances were tried, so the violation may come from a wrong guess. Check only what must hold for any
  // initial balances.
  return new Bank(operations, money, known(starts[0], 'there is at least one start'), options).check(false);
}

const isAnsweredRead = ({ f, outcome, output }: Operation) =>
  f === 'read-all' && outcome === 'ok' && typeof output === 'object' && output !== null;

function moneyOf(operations: readonly Operation[], start: BankStart | undefined): Money {
  const moved = operations.filter(({ f, outcome }) => f === 'transfer' && outcome !== 'fail');
  const reads = start === undefined ? operations.filter(isAnsweredRead) : [];
  const amounts = moved.map(({ input }) => (input as { readonly amount?: unknown } | null)?.amount);
  const balances = reads.flatMap(({ output }) => Object.values(output as object) as unknown[]);
  const decimals = [...amounts, ...balances].reduce<number>((most, each) => Math.max(most, decimalsOf(each)), 0);
  const shown = start === undefined ? reads.flatMap(({ output }) => Object.keys(output as object)) : start.keys();
  const names = new Set(shown);
  // Also take account names from the transfers, because some systems leave empty accounts out of their reads.
  if (start === undefined) for (const each of moved) for (const name of accountsOf(each, names)) names.add(name);
  const positions = new Map([...names].map((name, position) => [name, position]));
  return { names: [...names], positions, coins: 10 ** Math.min(decimals, MAX_DECIMALS) };
}

/** Maximum number of decimals in an amount. It is more than any currency has, and small enough for exact integers. */
const MAX_DECIMALS = 6;

function decimalsOf(amount: unknown): number {
  return typeof amount === 'number' ? (/\.(\d+)$/.exec(String(amount))?.[1]?.length ?? 0) : 0;
}

/** Returns undefined if the amount is not a number, or not a whole number of coins. */
function coinsIn(amount: unknown, { coins }: Money): number | undefined {
  const exact = typeof amount === 'number' ? amount * coins : Number.NaN;
  const whole = Math.round(exact);
  return Number.isSafeInteger(whole) && Math.abs(exact - whole) < 1e-3 ? whole : undefined;
}

/** Returns initial balances that are consistent with the first read. At least one. */
function possibleStarts(operations: readonly Operation[], money: Money) {
  const first = operations.filter(isAnsweredRead).toSorted((a, b) => a.returnedAt - b.returnedAt)[0];
  const seen = money.names.map((name) => coinsIn((first?.output as Record<string, unknown> | undefined)?.[name], money) ?? 0);
  if (first === undefined) return { starts: [seen], isComplete: true };
  const transfers = transfersOf(operations, money);
  const undone = (start: readonly number[], transfer: Transfer) => move([...start], transfer, -1);
  const settled = transfers.filter(({ operation }) => operation.returnedAt < first.calledAt);
  const underWay = transfers.filter(
    ({ operation }) => operation.returnedAt > first.calledAt && operation.calledAt < first.returnedAt,
  );
  let starts = [settled.reduce(undone, seen as readonly number[])];
  for (const transfer of underWay.slice(0, MAX_UNDECIDED)) starts = starts.flatMap((start) => [start, undone(start, transfer)]);
  return { starts, isComplete: underWay.length <= MAX_UNDECIDED };
}

class Bank {
  readonly #money: Money;
  readonly #start: readonly number[];
  readonly #total: number;
  readonly #operations: readonly Operation[];
  readonly #options: BankOptions;
  readonly #transfers: readonly Transfer[];
  readonly #counts = { transfers: 0, unknown: 0, reads: 0, unexplained: 0 };

  constructor(operations: readonly Operation[], money: Money, start: readonly number[], options: BankOptions) {
    this.#operations = operations;
    this.#options = options;
    this.#money = money;
    this.#start = start;
    this.#total = sum(start);
    this.#transfers = transfersOf(operations, money);
  }

  /** Checks all reads. If `trustsStart` is false, only the total of the initial balances is known. */
  async check(trustsStart = true): Promise<CheckerVerdict> {
    const clock = this.#options.clock ?? systemClock;
    const deadline = clock.now() + (this.#options.timeLimitMs ?? Number.POSITIVE_INFINITY);
    const counts = this.#counts;
    const reads: BalancesRead[] = [];
    let wrong: CheckerVerdict | undefined;
    for (const operation of this.#operations) {
      if (operation.f !== 'transfer' && operation.f !== 'read-all') {
        throw new HistoryStructureError(
          operation.index,
          `an operation on a bank must be transfer or read-all, not ${operation.f}`,
        );
      }
      if (operation.f === 'read-all' && operation.outcome === 'ok') {
        const balances = this.#balancesOf(operation);
        const reason = typeof balances === 'string' ? balances : this.#wrongBalance(balances);
        if (reason === undefined) reads.push({ operation, balances: balances as readonly number[] });
        else wrong ??= this.#violated(reason, [operation]);
        counts.reads++;
      }
    }
    counts.transfers = this.#transfers.filter(({ operation }) => operation.outcome === 'ok').length;
    counts.unknown = this.#transfers.filter(({ operation }) => operation.outcome === 'unknown').length;
    if (wrong !== undefined) return wrong;
    if (reads.length === 0)
      return { checker: 'bank', counts, ...conclude(undefined, [noEvidence('no read-all succeeded', REMEDIES.moreReads)]) };
    const ledger = new Ledger(this.#transfers, this.#start);
    if (this.#options.allowsStaleReads === true) {
      const last = reads.findLast(({ operation }) => operation.isFinal === true);
      return (
        (last && this.#contradiction(ledger, last, undefined, trustsStart)) ?? {
          checker: 'bank',
          counts,
          ...conclude(undefined, []),
        }
      );
    }
    const byReturn = reads.toSorted((a, b) => a.operation.returnedAt - b.operation.returnedAt);
    let returned = 0;
    for (const [at, read] of reads.entries()) {
      if (clock.now() >= deadline) {
        const reason = `the checker ran out of time before it had compared ${reads.length - at} of ${reads.length} reads with the transfers`;
        return {
          checker: 'bank',
          counts,
          ...conclude(undefined, [{ unexamined: reads.length - at, reason, remedy: REMEDIES.moreTime }]),
        };
      }
      while ((byReturn[returned]?.operation.returnedAt ?? Number.POSITIVE_INFINITY) < read.operation.calledAt) returned++;
      const contradiction = this.#contradiction(ledger, read, byReturn[returned - 1], trustsStart);
      if (contradiction !== undefined) return contradiction;
      if (at % YIELD_AFTER_READS === 0) await yieldToEventLoop(this.#options.signal);
    }
    if (!trustsStart) {
      const reason = `the initial balances are unknown, because more than ${MAX_UNDECIDED} transfers overlap the first read`;
      return {
        checker: 'bank',
        counts,
        ...conclude(undefined, [{ unexamined: reads.length, reason, remedy: REMEDIES.smallerHistory }]),
      };
    }
    const disorder = await this.#disorder();
    if (disorder !== undefined) return disorder;
    // Report 0 lost transfers only if every read was compared with the transfers that had succeeded before it.
    return { checker: 'bank', counts: { ...counts, ...(counts.unexplained === 0 && { lost: 0 }) }, ...conclude(undefined, []) };
  }

  #violated(reason: string, involved: readonly Operation[]): CheckerVerdict {
    return { checker: 'bank', counts: this.#counts, ...contradicted(reason, involved, describe) };
  }

  #contradiction(
    ledger: Ledger,
    read: BalancesRead,
    previous: BalancesRead | undefined,
    trustsStart: boolean,
  ): CheckerVerdict | undefined {
    const explained = trustsStart ? ledger.explains(read) : undefined;
    if (explained === undefined) this.#counts.unexplained++;
    if (explained === false) {
      const { settled, underWay } = ledger.around(read.operation);
      const reason = `no combination of the ${underWay.length} transfers in flight explains the balances, given the ${settled} that had succeeded`;
      return this.#violated(reason, [...underWay.slice(0, 10), read.operation]);
    }
    if (previous === undefined || ledger.leadsTo(previous, read) !== false) return undefined;
    const between = ledger.between(previous.operation, read.operation).possible.map(({ operation }) => operation);
    const reason = 'the balances do not follow from those of an earlier read: transfers that it had seen are missing';
    return this.#violated(reason, [...between.slice(0, 10), previous.operation, read.operation]);
  }

  /**
   * Searches for one valid order of all operations. Returns a violation if none exists, and undefined otherwise or at the step
   * limit.
   */
  async #disorder(): Promise<CheckerVerdict | undefined> {
    const result = await checkLinearizability(this.#operations, {
      model: this.#model(),
      maxSteps: MAX_STEPS,
      ...(this.#options.signal !== undefined && { signal: this.#options.signal }),
    });
    if (result.verdict !== 'violated') return undefined;
    const involved = result.explanation.witness.map(({ operation }) => operation);
    return this.#violated('each read is valid by itself, but no single order of the transfers explains them all', involved);
  }

  #model(): Model {
    return objectModel<readonly number[]>({
      name: 'bank',
      initial: this.#start,
      role: (operation) =>
        operation.f === 'transfer' ? roleOfChange(operation) : operation.outcome === 'ok' ? 'required' : 'ignored',
      observes: ({ f }) => f === 'read-all',
      step: (balances, operation) => {
        if (operation.f === 'read-all') {
          const seen = this.#balancesOf(operation);
          return balances.every((balance, account) => balance === seen[account]) ? balances : undefined;
        }
        return move([...balances], transferOf(operation, this.#money));
      },
      describe,
    });
  }

  /** Returns the balances in the order of the accounts, or a text that explains an error. */
  #balancesOf({ index, output }: Operation): readonly number[] | string {
    if (typeof output !== 'object' || output === null) {
      throw new HistoryStructureError(index, `read-all must return the balances, not ${describeValue(output)}`);
    }
    const { names } = this.#money;
    const foreign = Object.keys(output).find((name) => !names.includes(name));
    if (foreign !== undefined) return `there is an account ${JSON.stringify(foreign)}, which was never created`;
    const seen = names.map((name) => (Object.hasOwn(output, name) ? (output as Record<string, unknown>)[name] : 0));
    const balances = seen.map((balance) => coinsIn(balance, this.#money));
    const odd = balances.indexOf(undefined);
    return odd >= 0 ? `account ${names[odd]} holds ${describeValue(seen[odd])}` : (balances as number[]);
  }

  #wrongBalance(balances: readonly number[]): string | undefined {
    const total = sum(balances);
    const { names, coins } = this.#money;
    if (total !== this.#total) return `the total is ${total / coins}, not ${this.#total / coins}`;
    const negative = balances.findIndex((each) => each < 0);
    return negative < 0 ? undefined : `account ${names[negative]} holds ${(balances[negative] as number) / coins}`;
  }
}

/**
 * Returns the names of a transfer's two accounts.
 * @param names the known accounts. Their names are strings in the balances, but may be numbers in transfers.
 */
function accountsOf({ input }: Operation, names: { has(name: string): boolean }): readonly string[] {
  const { from, to } = (input ?? {}) as Partial<Record<'from' | 'to', unknown>>;
  return [from, to].flatMap((account) => {
    if (account === undefined || account === null) return [];
    const name = nameOf(account);
    return typeof account === 'string' && names.has(account) && !names.has(name) ? account : name;
  });
}

/** Returns the transfers that may have taken effect. Failed transfers are not parsed, because they may name unknown accounts. */
function transfersOf(operations: readonly Operation[], money: Money): Transfer[] {
  return operations
    .filter(({ f, outcome }) => f === 'transfer' && outcome !== 'fail')
    .map((operation) => transferOf(operation, money));
}

function transferOf(operation: Operation, money: Money): Transfer {
  const { names, positions } = money;
  const [from, to] = accountsOf(operation, positions).map((name) => positions.get(name));
  const amount = coinsIn((operation.input as { readonly amount?: unknown } | null)?.amount, money);
  if (from !== undefined && to !== undefined && amount !== undefined) return { operation, from, to, amount };
  const accounts = names.length > 8 ? `${names.slice(0, 8).join(', ')}, ...` : names.join(', ');
  const reason = `a transfer needs { from, to, amount } with known accounts (${accounts}), not ${describeValue(operation.input)}`;
  throw new HistoryStructureError(operation.index, reason);
}

/** Applies a transfer to `balances` in place, or undoes it, and returns `balances`. */
function move(balances: number[], { from, to, amount }: Transfer, direction: 1 | -1 = 1): number[] {
  balances[from] = (balances[from] as number) - direction * amount;
  balances[to] = (balances[to] as number) + direction * amount;
  return balances;
}

/** Decides whether the balances of a read can result from the transfers. Pass the reads in the order of their calls. */
class Ledger {
  /** Successful transfers, in the order of their returns. */
  readonly #byReturn: readonly Transfer[];
  /** Transfers that may have taken effect, in the order of their calls. */
  readonly #byCall: readonly Transfer[];
  readonly #settled: number[];
  #applied = 0;
  #called = 0;
  /** Transfers that have been called, and are not yet included in `#settled`. */
  #open: Transfer[] = [];

  constructor(transfers: readonly Transfer[], start: readonly number[]) {
    const ok = transfers.filter(({ operation }) => operation.outcome === 'ok');
    this.#byReturn = ok.sort((a, b) => a.operation.returnedAt - b.operation.returnedAt);
    this.#byCall = transfers.filter(({ operation }) => operation.outcome !== 'fail');
    this.#settled = [...start];
  }

  /** Whether some of the transfers in flight explain the balances. Undefined if there are too many combinations to try. */
  explains({ operation, balances }: BalancesRead): boolean | undefined {
    const underWay = this.#advance(operation);
    const missing = balances.map((balance, account) => balance - (this.#settled[account] as number));
    return choose(underWay, missing);
  }

  around(read: Operation): { settled: number; underWay: readonly Operation[] } {
    return { settled: this.#applied, underWay: this.#advance(read).map(({ operation }) => operation) };
  }

  /**
   * Whether some set of transfers turns the earlier read's balances into the later read's. Undefined if there are too many
   * combinations to try.
   */
  leadsTo(earlier: BalancesRead, later: BalancesRead): boolean | undefined {
    const { certain, possible } = this.between(earlier.operation, later.operation);
    const missing = later.balances.map((balance, account) => balance - (earlier.balances[account] as number));
    for (const transfer of certain) move(missing, transfer, -1);
    return choose(possible, missing);
  }

  /** Returns the transfers that certainly took effect between two reads, and the transfers that may have. */
  between(
    earlier: Operation,
    later: Operation,
  ): { readonly certain: readonly Transfer[]; readonly possible: readonly Transfer[] } {
    const returned = this.#byReturn.slice(this.#firstReturnedAfter(earlier.calledAt), this.#firstReturnedAfter(later.calledAt));
    return {
      certain: returned.filter(({ operation }) => operation.calledAt > earlier.returnedAt),
      possible: [...returned.filter(({ operation }) => operation.calledAt < earlier.returnedAt), ...this.#advance(later)],
    };
  }

  /** Returns the index in `#byReturn` of the first transfer that returned after `position`. */
  #firstReturnedAfter(position: number): number {
    return firstWhere(this.#byReturn, ({ operation }) => operation.returnedAt > position);
  }

  /** Applies the transfers that returned before `read` was called. Returns the other transfers that the read may have seen. */
  #advance(read: Operation): Transfer[] {
    for (; this.#applied < this.#byReturn.length; this.#applied++) {
      const transfer = this.#byReturn[this.#applied] as Transfer;
      if (transfer.operation.returnedAt > read.calledAt) break;
      move(this.#settled, transfer);
    }
    for (; this.#called < this.#byCall.length; this.#called++) {
      const transfer = this.#byCall[this.#called] as Transfer;
      if (transfer.operation.calledAt > read.returnedAt) break;
      this.#open.push(transfer);
    }
    this.#open = this.#open.filter(({ operation }) => operation.returnedAt > read.calledAt);
    return this.#open.filter(({ operation }) => operation.calledAt < read.returnedAt);
  }
}

/**
 * Whether a subset of `transfers` adds up to `missing`. Undefined if that takes too many tries. The search goes account by
 * account, so that a wrong sum is noticed early.
 */
function choose(transfers: readonly Transfer[], missing: number[]): boolean | undefined {
  const useful = transfers.filter(({ from, to, amount }) => from !== to && amount !== 0);
  useful.sort((a, b) => Math.min(a.from, a.to) - Math.min(b.from, b.to));
  const last = missing.map((_, account) => useful.findLastIndex(({ from, to }) => from === account || to === account));
  const settledAfter = Array.from({ length: useful.length }, (_, at) =>
    [...last.keys()].filter((account) => last[account] === at),
  );
  if ([...last.keys()].some((account) => last[account] === -1 && missing[account] !== 0)) return false;
  let tries = 0;
  const decide = (at: number): boolean => {
    const transfer = useful[at];
    if (transfer === undefined) return true;
    if (tries++ > MAX_TRIES) return false;
    const settled = () => (settledAfter[at] as number[]).every((account) => missing[account] === 0);
    if (settled() && decide(at + 1)) return true;
    move(missing, transfer, -1);
    if (settled() && decide(at + 1)) return true;
    move(missing, transfer);
    return false;
  };
  const found = decide(0);
  return found ? true : tries > MAX_TRIES ? undefined : false;
}

function describe({ f, input, output }: Operation): string {
  if (f === 'read-all') return `read-all -> ${describeValue(output, 200)}`;
  const { from, to, amount } = input as Record<'from' | 'to' | 'amount', unknown>;
  return `transfer ${describeValue(amount)} from ${describeValue(from)} to ${describeValue(to)}`;
}
