// Compares the checker with the models' definitions, by trying all orders on small histories.

import { expect, test } from 'vitest';
import { Random } from '../../../runtime/random.ts';
import { isNightly } from '../../../runtime/testing/nightly.ts';
import type { Operation } from '../operation.ts';
import { drawBudget } from '../testing/budgets.ts';
import { checkTransactions } from './check-transactions.ts';
import type { ConsistencyModel } from '../../history/promises.ts';
import { CONSISTENCY_MODELS } from '../../history/promises.ts';
import { ListTransactions } from './lists.ts';

const SEEDS = Number(process.env['CHECK_SEEDS'] ?? (isNightly ? 1_000 : 400));
const KEYS = ['x', 'y'];

interface Transaction {
  readonly process: number;
  /** The list that it read of each key, before its own appends. */
  readonly reads: ReadonlyMap<string, readonly number[]>;
  /** The element that it appended to each key. */
  readonly appends: ReadonlyMap<string, number>;
  readonly calledAt: number;
  readonly returnedAt: number;
}

/** Returns transactions whose reads see random prefixes of the lists. Nothing else is correct. */
function randomTransactions(random: Random): Transaction[] {
  const count = random.integer(2, 5);
  const clients = random.integer(1, 3);
  const chosen = Array.from({ length: count }, () => KEYS.map(() => random.pick(['r', 'r', 'a', 'a', 'ra', '-'])));
  const lists = KEYS.map((_, key) => {
    const writers = [...chosen.keys()].filter((at) => chosen[at]?.[key]?.includes('a'));
    return random.shuffle(writers);
  });
  // Clients take turns, but sometimes one begins before the others have ended.
  const free = Array.from({ length: clients }, () => 0);
  let now = 0;
  return chosen.map((does, at) => {
    const process = random.integer(0, clients - 1);
    now = Math.max(now + 1, free[process] as number);
    const returned = now + random.pick([0, 0, 2, 4]);
    free[process] = returned + 1;
    const reads = new Map<string, readonly number[]>();
    const appends = new Map<string, number>();
    for (const [key, what] of does.entries()) {
      const list = lists[key] as number[];
      const end = what === 'ra' ? list.indexOf(at) : list.length;
      if (what.startsWith('r')) reads.set(KEYS[key] as string, list.slice(0, random.integer(0, end)));
      if (what.endsWith('a')) appends.set(KEYS[key] as string, at);
    }
    // Every event needs its own position. At the same instant, calls come first.
    return { process, reads, appends, calledAt: 100 * now, returnedAt: 100 * returned + 50 + at };
  });
}

function operationsOf(transactions: readonly Transaction[]): Operation[] {
  return transactions.map(({ process, reads, appends, calledAt, returnedAt }, index): Operation => {
    const steps = [
      ...[...reads].map(([key, list]) => ['r', key, list]),
      ...[...appends].map(([key, element]) => ['append', key, element]),
    ];
    const input = steps.map(([f, key, value]) => [f, key, f === 'r' ? null : value]);
    const times = { calledAt, returnedAt, calledNs: Number.NaN, returnedNs: Number.NaN };
    const other = { key: undefined, error: undefined, node: undefined };
    return { index, process, f: 'txn', input, output: steps, outcome: 'ok', ...other, ...times };
  });
}

type Lists = ReadonlyMap<string, readonly number[]>;
const sees = ({ reads }: Transaction, lists: Lists) =>
  [...reads].every(([key, list]) => String(list) === String(lists.get(key) ?? []));
const after = ({ appends }: Transaction, lists: Lists): Lists =>
  new Map([...lists, ...[...appends].map(([key, element]) => [key, [...(lists.get(key) ?? []), element]] as const)]);

/** Whether some order explains all reads. @param comesBefore order to respect */
function isSerial(
  left: readonly Transaction[],
  comesBefore: (a: Transaction, b: Transaction) => boolean,
  lists: Lists = new Map(),
): boolean {
  if (left.length === 0) return true;
  return left.some((next) => {
    const others = left.filter((other) => other !== next);
    return (
      sees(next, lists) && !others.some((other) => comesBefore(other, next)) && isSerial(others, comesBefore, after(next, lists))
    );
  });
}

/** Whether a schedule of snapshots and commits explains the reads. The first to commit wins. */
function isSnapshot(
  waiting: readonly Transaction[],
  open: readonly { readonly transaction: Transaction; readonly spoilt: ReadonlySet<string> }[] = [],
  lists: Lists = new Map(),
): boolean {
  if (waiting.length === 0 && open.length === 0) return true;
  const begins = waiting.some((transaction) => {
    const others = waiting.filter((other) => other !== transaction);
    return sees(transaction, lists) && isSnapshot(others, [...open, { transaction, spoilt: new Set() }], lists);
  });
  if (begins) return true;
  return open.some((each) => {
    const { transaction, spoilt } = each;
    const keys = [...transaction.appends.keys()];
    if (keys.some((key) => spoilt.has(key))) return false;
    const others = open
      .filter((other) => other !== each)
      .map((other) => ({ transaction: other.transaction, spoilt: new Set([...other.spoilt, ...keys]) }));
    return isSnapshot(waiting, others, after(transaction, lists));
  });
}

type Relation = readonly (readonly boolean[])[];
const relation = (count: number, holds: (a: number, b: number) => boolean): Relation =>
  Array.from({ length: count }, (_, a) => Array.from({ length: count }, (__, b) => a !== b && holds(a, b)));
const either = (...all: readonly Relation[]): Relation =>
  (all[0] as Relation).map((row, a) => row.map((_, b) => all.some((each) => each[a]?.[b] === true)));
const then = (first: Relation, second: Relation): Relation =>
  first.map((row) => row.map((_, b) => row.some((reaches, middle) => reaches && second[middle]?.[b] === true)));
function closure(of: Relation): Relation {
  let all = of;
  for (let round = 0; round < of.length; round++) all = either(all, then(all, all));
  return all;
}

/** Derives the order of transactions from their reads. */
function dependenciesOf(transactions: readonly Transaction[]) {
  const known = new Map(
    KEYS.map((key) => {
      const all = transactions.map(({ reads }) => reads.get(key) ?? []);
      return [key, all.reduce((longest, list) => (list.length > longest.length ? list : longest), [])];
    }),
  );
  const appended = (at: number, key: string) => transactions[at]?.appends.has(key) === true;
  const placeOf = (at: number, key: string) => {
    const place = known.get(key)?.indexOf(at) ?? -1;
    return place < 0 ? Number.POSITIVE_INFINITY : place;
  };
  const some = (holds: (key: string, a: number, b: number) => boolean) =>
    relation(transactions.length, (a, b) => KEYS.some((key) => holds(key, a, b)));
  return {
    ww: some((key, a, b) => appended(a, key) && appended(b, key) && placeOf(a, key) < placeOf(b, key)),
    wr: some((key, a, b) => transactions[b]?.reads.get(key)?.includes(a) === true),
    rw: some((key, a, b) => appended(b, key) && transactions[a]?.reads.get(key)?.includes(b) === false),
  };
}

/** Whether each client's reads and appends follow the order of its own operations. */
function isSessionKept(
  transactions: readonly Transaction[],
  orders: readonly (readonly ['reads' | 'appends', 'reads' | 'appends'])[],
) {
  const { ww, wr, rw } = dependenciesOf(transactions);
  const session = relation(transactions.length, (a, b) => {
    const [early, late] = [transactions[a] as Transaction, transactions[b] as Transaction];
    const isInOrder = early.process === late.process && early.calledAt < late.calledAt;
    return isInOrder && orders.some(([first, second]) => early[first].size > 0 && late[second].size > 0);
  });
  const known = closure(either(ww, wr, session));
  const same = known.map((row, a) => row.map((reaches, b) => reaches || a === b));
  const back = either(same, then(then(same, rw), same));
  return !session.some((row, a) => row.some((holds, b) => holds && back[b]?.[a] === true));
}

const RYW = ['appends', 'reads'] as const;
const MR = ['reads', 'reads'] as const;
const MW = ['appends', 'appends'] as const;
const WFR = ['reads', 'appends'] as const;

const ORACLES: Readonly<Record<ConsistencyModel, (transactions: readonly Transaction[]) => boolean>> = {
  'strict-serializable': (all) => isSerial(all, (a, b) => a.returnedAt < b.calledAt),
  'strong-session-serializable': (all) => isSerial(all, (a, b) => a.process === b.process && a.calledAt < b.calledAt),
  serializable: (all) => isSerial(all, () => false),
  'repeatable-read': (all) => isSerial(all, () => false),
  'snapshot-isolation': (all) => isSnapshot(all),
  'read-committed': (all) => {
    const { ww, wr } = dependenciesOf(all);
    return !closure(either(ww, wr)).some((row, at) => row[at] === true);
  },
  'read-uncommitted': (all) => !closure(dependenciesOf(all).ww).some((row, at) => row[at] === true),
  causal: (all) => isSessionKept(all, [RYW, MR, MW, WFR]),
  'read-your-writes': (all) => isSessionKept(all, [RYW]),
  'monotonic-reads': (all) => isSessionKept(all, [MR]),
  'monotonic-writes': (all) => isSessionKept(all, [MW]),
  'writes-follow-reads': (all) => isSessionKept(all, [WFR]),
};

test('every consistency model agrees with its definition, under any budget', { tags: 'heavy', timeout: 600_000 }, async () => {
  const seen = new Map<string, number>();
  for (let seed = 0; seed < SEEDS; seed++) {
    const random = new Random(seed);
    const transactions = randomTransactions(random);
    const result = await checkTransactions(operationsOf(transactions), new ListTransactions());
    if (result.verdict === 'unknown') continue;
    for (const model of CONSISTENCY_MODELS) {
      const expected = ORACLES[model](transactions);
      const told = `seed ${seed}, ${model}: ${JSON.stringify(operationsOf(transactions).map(({ process, output }) => [process, output]))}`;
      expect(result.satisfies?.includes(model), told).toBe(expected);
      const limits = { ...drawBudget(random), consistency: model };
      const limited = await checkTransactions(operationsOf(transactions), new ListTransactions(), limits);
      expect([expected ? 'valid' : 'violated', 'unknown'], told).toContain(limited.verdict);
      expect(limited.satisfies?.filter((each) => !result.satisfies?.includes(each)) ?? [], told).toEqual([]);
      const name = `${model} ${expected}`;
      seen.set(name, (seen.get(name) ?? 0) + 1);
    }
  }
  for (const model of CONSISTENCY_MODELS) {
    for (const holds of [true, false]) expect(seen.get(`${model} ${holds}`), `${model} ${holds}`).toBeGreaterThan(SEEDS / 200);
  }
});
