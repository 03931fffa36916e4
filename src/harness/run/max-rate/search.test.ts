import { describe, expect, test } from 'vitest';
import { findRange, MAX_TRIES } from './next-try.ts';
import { searchRate } from './search.ts';
import { ModelledSystem, type SystemModel } from './testing/modelled-system.ts';

async function search(model: SystemModel, firstRate = 10) {
  const system = new ModelledSystem(model);
  const end = await searchRate(system, { firstRate, confirmMs: undefined, minWarmupMs: 1_000 });
  const tries = end.tries.map(({ tried }) => tried);
  const { held, failed } = findRange(tries);
  return { ...end, tries, system, rate: held?.rate ?? 0, failedRate: failed?.rate ?? Infinity };
}

/** Matches a search that has found a rate at most 10 % below the capacity. */
function withinTenPercentOf(capacity: number): object {
  return { outcome: 'found', rate: expect.toSatisfy((rate: number) => rate <= capacity && rate >= capacity / 1.1) as number };
}

/** Limits from 2 to some 100,000 a second, in steps that share no factor with those of the search. */
const CAPACITIES = Array.from({ length: 100 }, (_, at) => 2 * 1.116 ** at);

describe('a steady system', () => {
  test('gets its limit within 10 %, confirmed by the last try, below a rate that failed twice', async () => {
    for (const capacity of CAPACITIES) {
      const found = await search({ capacity: () => capacity });
      expect(found).toMatchObject(withinTenPercentOf(capacity));
      expect(found.tries.at(-1)).toMatchObject({ rate: found.rate, isConfirmation: true, held: true, durationMs: 10_000 });
      expect(found.tries.filter(({ rate }) => rate === found.failedRate)).toHaveLength(2);
    }
  });

  test('needs less than two minutes of load and rest', async () => {
    for (const capacity of CAPACITIES.filter((each) => each <= 10_000))
      expect((await search({ capacity: () => capacity })).system.elapsedMs).toBeLessThan(120_000);
  });

  test('never gets more than three times a rate that it has held, once it is busy', async () => {
    const { tries } = await search({ capacity: () => 400 });
    expect(tries.map(({ rate }) => rate)).toEqual([10, 50, 150, 450, 384, 416, 416, 384]);
  });

  test('is found from a first rate far above its limit', async () => {
    expect(await search({ capacity: () => 50 }, 5_000)).toMatchObject(withinTenPercentOf(50));
  });

  test('with long iterations gets tries that outlast them, and its first try does not count', async () => {
    const found = await search({ capacity: () => 100, iterationMs: 8_000 });
    expect(found).toMatchObject(withinTenPercentOf(100));
    expect(found.tries[0]).toMatchObject({ rate: 10, held: true, durationMs: 16_000 });
  });
});

describe('chance', () => {
  test('that fails any one try does not change the answer', async () => {
    for (let unlucky = 1; unlucky <= 9; unlucky++)
      for (const share of [0.5, 0.99]) {
        const found = await search({
          capacity: ({ rate }, { orders }) => (orders.length === unlucky ? Math.min(400, share * rate) : 400),
        });
        expect(found).toMatchObject(withinTenPercentOf(400));
      }
  });

  test('that lets a short try hold is caught by the confirmation', async () => {
    expect(await search({ capacity: ({ purpose }) => (purpose === 'confirmation' ? 250 : 400) })).toMatchObject(
      withinTenPercentOf(250),
    );
  });

  test('that never lets the tries agree ends the search', async () => {
    const failsOnce = ({ rate }: { rate: number }, { orders }: ModelledSystem): number =>
      orders.filter((each) => each.rate === rate).length === 1 && rate > 10 ? 0.99 * rate : Infinity;
    const { outcome, tries } = await search({ capacity: failsOnce });
    expect(outcome).toBe('unsettled');
    expect(tries).toHaveLength(MAX_TRIES);
  });
});

describe('a system that collapses', () => {
  test.each([3_000, 8_000, 25_000])('for %i ms gets its healthy limit', async (forMs) => {
    for (const capacity of CAPACITIES.filter((each) => each > 12))
      expect(await search({ capacity: () => capacity, collapse: { share: 0.1, forMs } })).toMatchObject(
        withinTenPercentOf(capacity),
      );
  });

  test('for good ends the search, with the rate that it has held', async () => {
    const found = await search({ capacity: () => 400, collapse: { share: 0, forMs: Infinity } });
    expect(found).toMatchObject({ outcome: 'not-recovered', rate: 150, failedRate: 450 });
  });

  test('for good is restarted, if the run owns it', async () => {
    const found = await search({ capacity: () => 400, collapse: { share: 0, forMs: Infinity }, isOwned: true });
    expect(found).toMatchObject(withinTenPercentOf(400));
    expect(found.system.restarts).toBeGreaterThan(0);
  });
});

test('a system that fails at every rate is given up after three tries', async () => {
  const { outcome, tries } = await search({ capacity: () => 0 });
  expect(outcome).toBe('none-held');
  expect(tries.map(({ rate }) => rate)).toEqual([10, 2.5, 1]);
});

test.each(['try', 'probe', 'confirmation'])('a %s that ends the search is the last load', async (purpose) => {
  const { outcome, stoppedBy, system } = await search({ capacity: () => 400, stops: (order) => order.purpose === purpose });
  expect(outcome).toBe('stopped');
  expect(system.orders.filter((order) => order.purpose === purpose)).toEqual([system.orders.at(-1)]);
  expect(stoppedBy?.tried.rate).toBe(system.orders.at(-1)?.rate);
});
