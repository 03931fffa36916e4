import { expect, test } from 'vitest';
import { Random } from '../../../runtime/random.ts';
import { pairOperations } from '../operation.ts';
import { BANK_ROWS } from '../testing/at-size/banks.ts';
import { OrderSearch } from './order-search.ts';

// The search keeps its sums up to date move by move. This test adds them up again, in histories that need all its kinds of moves.
test.each([1, 2, 3])(
  'the order that is found keeps real time, and explains every read: seed %i',
  { tags: 'heavy' },
  async (seed) => {
    const events = [];
    const load = { random: new Random(seed), operations: 2_000, clients: 40, hasOutage: true };
    BANK_ROWS[0].simulate({ ...load, onEvent: (event) => events.push(event) }, undefined);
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
    const search = new OrderSearch({ start: [...balances], transfers, reads }, { steps: 0 });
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
