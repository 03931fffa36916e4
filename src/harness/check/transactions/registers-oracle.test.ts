// Compares the checker of registers with the definitions of the consistency models, by trying all orders on small histories.

import { expect, test } from 'vitest';
import { Random } from '../../../runtime/random.ts';
import { isNightly } from '../../../runtime/testing/nightly.ts';
import { CONSISTENCY_MODELS } from '../../history/promises.ts';
import { drawBudget, judgeWithin } from '../testing/budgets.ts';

const SEEDS = Number(process.env['CHECK_SEEDS'] ?? (isNightly ? 2_000 : 200));
const KEYS = ['x', 'y'];

/** Returns transactions that read random values, and then write. Some repeat a value, and some get no response. */
function drawTransactions(random) {
  const repeats = random.chance(0.25);
  const free = [0, 0, 0].slice(0, random.integer(1, 3));
  const processes = free.map((_, at) => at);
  let now = 0;
  const all = Array.from({ length: random.integer(2, 6) }, (_, at) => {
    const client = random.integer(0, free.length - 1);
    now = Math.max(now + 1, free[client]);
    const end = now + random.pick([0, 0, 2, 4]);
    free[client] = end + 1;
    const does = KEYS.map((key) => [key, random.pick(['r', 'r', 'w', 'w', 'rw', '-'])]);
    const writes = does.flatMap(([key, what]) => (what.endsWith('w') ? [[key, repeats ? random.integer(1, 2) : at + 1]] : []));
    const isAnswered = writes.length === 0 || random.chance(0.85);
    const process = processes[client];
    if (!isAnswered) processes[client] += 10;
    const readKeys = does.flatMap(([key, what]) => (what.startsWith('r') ? key : []));
    return { process, readKeys, writes: new Map(writes), isAnswered, calledAt: 100 * now, endedAt: 100 * end + 50 + at };
  });
  for (const each of all) {
    const others = (key) => all.filter((other) => other !== each && other.writes.has(key)).map(({ writes }) => writes.get(key));
    each.reads = new Map(each.isAnswered ? each.readKeys.map((key) => [key, random.pick([null, ...others(key)])]) : []);
  }
  return all;
}

function eventsOf(transactions) {
  const steps = ({ readKeys, reads, writes }, isResult) => [
    ...readKeys.map((key) => ['r', key, isResult ? reads.get(key) : null]),
    ...[...writes].map(([key, value]) => ['w', key, value]),
  ];
  return transactions
    .flatMap((each) => [
      { timeNs: each.calledAt, process: each.process, type: 'invoke', value: steps(each, false) },
      { timeNs: each.endedAt, process: each.process, type: each.isAnswered ? 'ok' : 'info', value: steps(each, each.isAnswered) },
    ])
    .toSorted((a, b) => a.timeNs - b.timeNs)
    .map((event, index) => ({ ...event, index, f: 'txn' }));
}

const sees = ({ reads }, values) => [...reads].every(([key, value]) => (values.get(key) ?? null) === value);
const after = ({ writes }, values) => new Map([...values, ...writes]);
const without = (all, one) => all.filter((other) => other !== one);
const isEarlierOwn = (a, b) => a.process === b.process && a.isAnswered && a.calledAt < b.calledAt;

function isSerial(left, precedes, values = new Map()) {
  const canBeNext = (next) => sees(next, values) && !left.some((other) => precedes(other, next));
  return (
    left.length === 0 || left.some((next) => canBeNext(next) && isSerial(without(left, next), precedes, after(next, values)))
  );
}

/** Each transaction takes a snapshot and commits later. No two that overlap write the same key. */
function isSnapshot(waiting, open = [], values = new Map()) {
  const hasRival = (next) => open.some(({ writes }) => [...writes.keys()].some((key) => next.writes.has(key)));
  return (
    waiting.length === 0 ||
    waiting.some(
      (next) => sees(next, values) && !hasRival(next) && isSnapshot(without(waiting, next), [...open, next], values),
    ) ||
    open.some((next) => isSnapshot(waiting, without(open, next), after(next, values)))
  );
}

/**
 * Whether the transactions can be ordered so that each reads from earlier ones, and from none that is older than a write which it
 * knows through a session.
 */
function keepsSessions(left, orders, done = []) {
  const isSession = (a, b) => isEarlierOwn(a, b) && orders.some(([first, second]) => a[first].size > 0 && b[second].size > 0);
  const isOwnWrite = (a, b) =>
    orders.length > 0 && isEarlierOwn(a, b) && b.isAnswered && [...a.writes.keys()].some((key) => b.writes.has(key));
  const sourcesOf = ([key, value]) => (value === null ? [undefined] : done.filter(({ own }) => own.writes.get(key) === value));
  const choices = (reads) =>
    reads.reduce((all, read) => all.flatMap((chosen) => sourcesOf(read).map((one) => [...chosen, one])), [[]]);
  const tryNext = (own, sources) => {
    const inSession = done.filter((other) => isSession(other.own, own));
    const direct = [...sources.filter(Boolean), ...inSession, ...done.filter((other) => isOwnWrite(other.own, own))];
    const past = direct.flatMap((other) => [other, ...other.past]);
    const known = [...inSession.flatMap((other) => [other, ...other.past]), ...direct.flatMap((other) => other.known)];
    const isStale = ([key], at) =>
      known.some((other) => other.own.writes.has(key) && done.indexOf(other) > done.indexOf(sources[at]));
    return ![...own.reads].some(isStale) && keepsSessions(without(left, own), orders, [...done, { own, past, known }]);
  };
  const canBeNext = (next) => !left.some((other) => isSession(other, next) || isOwnWrite(other, next));
  return (
    left.length === 0 ||
    left.some((next) => canBeNext(next) && choices([...next.reads]).some((sources) => tryNext(next, sources)))
  );
}

const RYW = ['writes', 'reads'];
const MR = ['reads', 'reads'];
const MW = ['writes', 'writes'];
const WFR = ['reads', 'writes'];

const ORACLES = {
  'strict-serializable': (all) => isSerial(all, (a, b) => a.isAnswered && a.endedAt < b.calledAt),
  'strong-session-serializable': (all) => isSerial(all, isEarlierOwn),
  serializable: (all) => isSerial(all, () => false),
  'repeatable-read': (all) => isSerial(all, () => false),
  'snapshot-isolation': (all) => isSnapshot(all),
  'read-committed': (all) => keepsSessions(all, []),
  causal: (all) => keepsSessions(all, [RYW, MR, MW, WFR]),
  'read-your-writes': (all) => keepsSessions(all, [RYW]),
  'monotonic-reads': (all) => keepsSessions(all, [MR]),
  'monotonic-writes': (all) => keepsSessions(all, [MW]),
  'writes-follow-reads': (all) => keepsSessions(all, [WFR]),
};

/** Each transaction without a response may have happened or not. */
function isRight(transactions, consistency) {
  const subsets = transactions.reduce(
    (all, each) => all.flatMap((some) => [[...some, each], ...(each.isAnswered ? [] : [some])]),
    [[]],
  );
  return subsets.some(ORACLES[consistency]);
}

// Read uncommitted allows every history that is drawn here.
test.each(CONSISTENCY_MODELS.filter((model) => model !== 'read-uncommitted'))(
  '%s agrees with its definition, and no budget turns its verdict into the opposite',
  { tags: 'heavy', timeout: 600_000 },
  async (consistency) => {
    const seen = { valid: 0, violated: 0 };
    for (let seed = 0; seed < SEEDS; seed++) {
      const random = new Random(seed);
      const transactions = drawTransactions(random);
      if (transactions.every(({ reads }) => reads.size === 0)) continue;
      const events = eventsOf(transactions);
      const header = { model: 'rw-register', consistency };
      const expected = isRight(transactions, consistency) ? 'valid' : 'violated';
      const told = `seed ${seed}: ${events.map(({ process, type, value }) => `${process} ${type} ${JSON.stringify(value)}`).join('\n')}`;
      expect(await judgeWithin(events, header, {}), told).toBe(expected);
      expect([expected, 'unknown'], told).toContain(await judgeWithin(events, header, drawBudget(random)));
      seen[expected]++;
    }
    expect(Math.min(seen.valid, seen.violated)).toBeGreaterThan(SEEDS / 20);
  },
);
