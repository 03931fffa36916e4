import { expect, test } from 'vitest';
import { Random } from '../../../runtime/random.ts';
import { pairOperations } from '../operation.ts';
import { BANK_ROWS } from '../testing/at-size/banks.ts';
import { OrderSearch } from './order-search.ts';
import { redistributeTransfers } from './redistribute.ts';

async function beginSearch(seed, row, shape = {}) {
  const events = [];
  const load = { random: new Random(seed), operations: 2_000, clients: 40, hasOutage: true, ...shape };
  row.simulate({ ...load, onEvent: (event) => events.push(event) }, undefined);
  const timed = (await pairOperations(events))
    .filter(({ f, outcome }) => outcome === 'ok' || (outcome === 'unknown' && f === 'transfer'))
    .map((operation) => ({ operation, calledAt: operation.calledAt, returnedAt: operation.returnedAt }));
  const transfers = timed
    .filter(({ operation }) => operation.f === 'transfer')
    .map((each) => ({ ...each, ...each.operation.input }));
  const reads = timed
    .filter(({ operation }) => operation.f !== 'transfer')
    .map((each) => ({ ...each, balances: each.operation.output }));
  const balances = Array.from({ length: 12 }, () => 100);
  if (row.consistency !== undefined) for (const read of reads.slice(0, -1)) read.calledAt = -1;
  const search = new OrderSearch({ start: [...balances], transfers, reads }, { steps: 0 });
  return { search, transfers, reads, balances };
}

// The search keeps its sums up to date move by move. This test adds them up again, in histories that need all its kinds of moves.
test.each([1, 2, 3])(
  'the order that is found keeps real time, and explains every read: seed %i',
  { tags: 'heavy' },
  async (seed) => {
    const { search, transfers, reads, balances } = await beginSearch(seed, BANK_ROWS[0]);
    // The search begins at a late round, in which it also mends periods by subset sums.
    for (let round = 9; round < 100; round++) Array.from(search.repair(round));
    expect(search.findWrongPeriods()).toEqual([]);

    const placed = search.periods.flatMap((period) => [
      ...period.transfers.toSorted((a, b) => a.at - b.at),
      ...(period.read === undefined ? [] : [{ transfer: period.read, at: period.at }]),
    ]);
    expect(placed.filter(({ at }, place) => at < (placed[place - 1]?.at ?? 0))).toEqual([]);
    expect(placed.filter(({ transfer, at }) => at <= transfer.calledAt || at >= transfer.returnedAt)).toEqual([]);
    const used = new Set(placed.map(({ transfer }) => transfer));
    expect(used.size).toBe(placed.length);
    expect([...transfers, ...reads].filter((each) => each.operation.outcome === 'ok' && !used.has(each))).toEqual([]);
    const wrong = placed.filter(({ transfer: { from, to, amount, balances: seen } }) => {
      if (seen !== undefined) return String(seen) !== String(balances);
      balances[from] -= amount;
      balances[to] += amount;
      return false;
    });
    expect(wrong).toEqual([]);
  },
);

test.each([false, true])(
  'without real time, the transfers are dealt out again, and each takes effect once: outage %s',
  { tags: 'heavy' },
  async (hasOutage) => {
    const { search, transfers, reads, balances } = await beginSearch(1, BANK_ROWS[1], {
      operations: 8_000,
      clients: 20,
      hasOutage,
    });
    let order;
    for (let round = 0; round < 5 && order === undefined; round++) {
      Array.from(search.repair(round));
      order = redistributeTransfers(search, reads.at(-1), { steps: 0 });
    }
    expect(search.findWrongPeriods().length).toBeGreaterThan(0);
    const used = new Set(order);
    expect(used.size).toBe(order.length);
    expect(order.at(-1)).toBe(reads.at(-1));
    expect([...transfers, ...reads].filter((each) => each.operation.outcome === 'ok' && !used.has(each))).toEqual([]);
    const wrong = order.filter(({ from, to, amount, balances: seen }) => {
      if (seen !== undefined) return String(seen) !== String(balances);
      balances[from] -= amount;
      balances[to] += amount;
      return balances[from] < 0;
    });
    expect(wrong).toEqual([]);
  },
);
