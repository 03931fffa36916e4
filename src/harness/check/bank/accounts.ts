// Reads the accounts, transfers and balances of a bank's history.

import { nameOf } from '../../history/value.ts';
import { describeValue } from '../models/model.ts';
import { HistoryStructureError, type Operation } from '../operation.ts';
import type { Payment } from './sums.ts';

/** Initial balance of each account, by name. Integers, at least 0. */
export type BankStart = ReadonlyMap<string, number>;

/**
 * The accounts of a bank, and the scale of its amounts. Amounts are counted in the smallest unit ("coins"), so they are integers.
 */
export interface Money {
  readonly names: readonly string[];
  /** The index of each account name in `names`. */
  readonly positions: ReadonlyMap<string, number>;
  /** Factor that turns the history's amounts into integers: 100 if amounts have cents. */
  readonly coins: number;
}

export function isUnanswered({ returnedAt }: Timed): boolean {
  return returnedAt === Number.POSITIVE_INFINITY;
}

/** A position after all events of any history that fits into memory. */
export const END = 2 ** 30;

/** An operation with the positions between which it must take effect. A weaker consistency model widens them. */
export interface Timed {
  readonly operation: Operation;
  readonly calledAt: number;
  /** Infinity for a transfer without a response. */
  readonly returnedAt: number;
}

/** A transfer that may have moved money. Its accounts are indexes into `Money.names`. */
export interface Transfer extends Payment, Timed {}

export interface BalancesRead extends Timed {
  readonly balances: readonly number[];
}

/** The transfers and the successful reads are in the order of their calls. */
export interface BankHistory {
  readonly start: readonly number[];
  readonly transfers: readonly Transfer[];
  readonly reads: readonly BalancesRead[];
}

/** Returns the final read that was called last. Under any consistency model, it must show all acknowledged transfers. */
export function findFinalRead({ reads }: BankHistory): BalancesRead | undefined {
  return reads.findLast(({ operation }) => operation.isFinal === true);
}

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

export const isAnsweredRead = ({ f, outcome, output }: Operation) =>
  f === 'read-all' && outcome === 'ok' && typeof output === 'object' && output !== null;

export function moneyOf(operations: readonly Operation[], start: BankStart | undefined): Money {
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
export function coinsIn(amount: unknown, { coins }: Money): number | undefined {
  const exact = typeof amount === 'number' ? amount * coins : Number.NaN;
  const whole = Math.round(exact);
  return Number.isSafeInteger(whole) && Math.abs(exact - whole) < 1e-3 ? whole : undefined;
}

/**
 * Returns the balances of a read in the order of the accounts, or a text that explains an error.
 * @throws HistoryStructureError if the result is no list or object
 */
export function balancesOf({ index, output }: Operation, money: Money): readonly number[] | string {
  if (output === null || output === undefined) return 'a read found no accounts';
  if (typeof output !== 'object') {
    throw new HistoryStructureError(index, `read-all must return the balances, not ${describeValue(output)}`);
  }
  const { names, positions } = money;
  const foreign = Object.keys(output).find((name) => !positions.has(name));
  if (foreign !== undefined) return `there is an account ${JSON.stringify(foreign)}, which was never created`;
  const seen = names.map((name) => (Object.hasOwn(output, name) ? (output as Record<string, unknown>)[name] : 0));
  const balances = seen.map((balance) => coinsIn(balance, money));
  const odd = balances.indexOf(undefined);
  return odd >= 0 ? `account ${names[odd]} holds ${describeValue(seen[odd])}` : (balances as number[]);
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

/** Returns the transfers that may have moved money. Failed transfers are not parsed, because they may name unknown accounts. */
export function transfersOf(operations: readonly Operation[], money: Money): Transfer[] {
  return operations
    .filter(({ f, outcome }) => f === 'transfer' && outcome !== 'fail')
    .map((operation) => transferOf(operation, money))
    .filter(({ from, to, amount }) => from !== to && amount !== 0);
}

function transferOf(operation: Operation, money: Money): Transfer {
  const { names, positions } = money;
  const [from, to] = accountsOf(operation, positions).map((name) => positions.get(name));
  const amount = coinsIn((operation.input as { readonly amount?: unknown } | null)?.amount, money);
  const { calledAt, returnedAt } = operation;
  if (from !== undefined && to !== undefined && amount !== undefined) {
    if (amount < 0) return { operation, calledAt, returnedAt, from: to, to: from, amount: -amount };
    return { operation, calledAt, returnedAt, from, to, amount };
  }
  const accounts = names.length > 8 ? `${names.slice(0, 8).join(', ')}, ...` : names.join(', ');
  const reason = `a transfer needs { from, to, amount } with known accounts (${accounts}), not ${describeValue(operation.input)}`;
  throw new HistoryStructureError(operation.index, reason);
}

export function describeBankOperation({ f, input, output }: Operation): string {
  if (f === 'read-all') return `read-all -> ${describeValue(output, 200)}`;
  const { from, to, amount } = input as Record<'from' | 'to' | 'amount', unknown>;
  return `transfer ${describeValue(amount)} from ${describeValue(from)} to ${describeValue(to)}`;
}
