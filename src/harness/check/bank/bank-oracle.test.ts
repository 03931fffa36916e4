// Compares the checker of banks with a search through all orders of small histories.

import { expect, test } from 'vitest';
import { Random } from '../../../runtime/random.ts';
import { isNightly } from '../../../runtime/testing/nightly.ts';
import { drawBudget, judgeWithin } from '../testing/budgets.ts';

const SEEDS = Number(process.env['CHECK_SEEDS'] ?? (isNightly ? 3_000 : 300));
const INITIAL = { accounts: 3, balance: 2 };
const START = [2, 2, 2];

const pay = (balances, { from, to, amount }) =>
  balances.map((each, at) => each - (at === from ? amount : 0) + (at === to ? amount : 0));

/** Returns operations whose reads show a random choice of the transfers. No account is guarded against an overdraft. */
function drawOperations(random) {
  const all = Array.from({ length: random.integer(2, 7) }, (_, at) => {
    const from = random.integer(0, 2);
    const transfer = random.chance(0.65)
      ? { from, to: (from + random.integer(1, 2)) % 3, amount: random.integer(1, 3) }
      : undefined;
    const type = transfer === undefined ? 'ok' : random.pick(['ok', 'ok', 'ok', 'info', 'fail']);
    return { transfer, type, calledAt: 100 * at, endedAt: 100 * (at + random.pick([0, 0, 1, 3])) + 10 + at };
  });
  all.push({ type: 'ok', calledAt: 2_000, endedAt: 2_001, isFinal: random.chance(0.7) });
  for (const read of all.filter(({ transfer }) => transfer === undefined)) {
    const isSeen = ({ type, calledAt, endedAt }) => {
      if (type === 'fail' || calledAt > read.endedAt) return random.chance(0.05);
      return random.chance(type === 'ok' && endedAt < read.calledAt ? 0.9 : 0.5);
    };
    read.balances = all
      .filter((each) => each.transfer && isSeen(each))
      .reduce((sums, { transfer }) => pay(sums, transfer), START);
  }
  return all;
}

function eventsOf(operations) {
  return operations
    .flatMap(({ transfer, balances, type, calledAt, endedAt, isFinal }, process) => {
      const common = { process, f: transfer ? 'transfer' : 'read-all', ...(isFinal && { final: true }) };
      return [
        { ...common, timeNs: calledAt, type: 'invoke', value: transfer ?? null },
        { ...common, timeNs: endedAt, type, value: transfer ?? balances },
      ];
    })
    .toSorted((a, b) => a.timeNs - b.timeNs)
    .map((event, index) => ({ ...event, index }));
}

function hasOrder(left, precedes, balances = START) {
  if (left.every(({ type }) => type !== 'ok')) return true;
  return left.some((next) => {
    if (next.type === 'fail' || left.some((other) => other.type === 'ok' && precedes(other, next))) return false;
    const now = next.transfer ? pay(balances, next.transfer) : balances;
    const others = left.filter((other) => other !== next);
    return now.every((each, at) => each >= 0 && each === (next.balances ?? now)[at]) && hasOrder(others, precedes, now);
  });
}

test.each([
  ['strict-serializable', (a, b) => a.endedAt < b.calledAt],
  ['serializable', (a, b) => a.transfer !== undefined && b.isFinal],
])(
  '%s agrees with its definition, and no budget turns its verdict into the opposite',
  { tags: 'heavy', timeout: 600_000 },
  async (consistency, precedes) => {
    const seen = { valid: 0, violated: 0 };
    for (let seed = 0; seed < SEEDS; seed++) {
      const random = new Random(seed);
      const operations = drawOperations(random);
      const events = eventsOf(operations);
      const header = { model: 'bank', consistency, initial: INITIAL };
      const expected = hasOrder(operations, precedes) ? 'valid' : 'violated';
      const told = `seed ${seed}: ${events.map(({ process, type, value }) => `${process} ${type} ${JSON.stringify(value)}`).join('\n')}`;
      expect(await judgeWithin(events, header, {}), told).toBe(expected);
      const budget = drawBudget(random);
      // One step of this checker is far smaller than one of the others.
      const limits = budget.maxSteps === undefined ? budget : { maxSteps: budget.maxSteps ** 2 };
      expect([expected, 'unknown'], told).toContain(await judgeWithin(events, header, limits));
      seen[expected]++;
    }
    expect(Math.min(seen.valid, seen.violated)).toBeGreaterThan(SEEDS / 5);
  },
);
