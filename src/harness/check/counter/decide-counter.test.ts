// Compares the counter's own decision with a search of all orders.

import { expect, test } from 'vitest';
import { Random } from '../../../runtime/random.ts';
import type { HistoryEvent } from '../../history/event.ts';
import { type Operation, pairOperations } from '../operation.ts';
import { interleaver, type SimulatedClient } from '../testing/interleave.ts';
import { isLinearizable, type NaiveModel } from '../testing/oracle.ts';
import { decideCounter } from './decide-counter.ts';

/** CHECK_SEEDS sets another number. */
const SEEDS = Number(process.env['CHECK_SEEDS'] ?? 1_000);

/** Runs a counter whose reads are sometimes a little off. */
function drawHistory(random: Random): HistoryEvent[] {
  const events: HistoryEvent[] = [];
  const amounts = random.pick([[1], [1, 2], [2, 3, 5], [1, 2, 3, 4, 5]]);
  let total = 0;
  let left = random.integer(4, 14);
  function* client(): SimulatedClient {
    while (left-- > 0) {
      const value = random.pick(amounts);
      const error = random.chance(0.2) ? random.integer(-2, 2) : 0;
      if (random.chance(0.6)) yield { f: 'add', value, apply: () => ((total += value), value) };
      else yield { f: 'read', value: null, apply: () => Math.max(0, total + error) };
    }
  }
  const run = interleaver({ random, stepMs: 1, failRate: random.pick([0, 0.2]), onEvent: (event) => events.push(event) });
  run(Array.from({ length: random.integer(1, 6) }, client));
  return events;
}

const step: NaiveModel = (state, { f, input, output }) => {
  if (f === 'add') return { state: (state as number) + (input as number) };
  return state === output ? { state } : undefined;
};

function decide(operations: readonly Operation[]): string {
  const required = operations.filter(({ outcome }) => outcome === 'ok');
  const optional = operations.filter(({ f, outcome }) => f === 'add' && outcome === 'unknown');
  const deciding = decideCounter(0, required, optional);
  for (;;) {
    const { done, value } = deciding.next();
    if (done === true) return typeof value === 'string' ? value : 'impossible';
  }
}

test('every small history gets the verdict of a search of all orders', { tags: 'heavy' }, async () => {
  let right = 0;
  for (let seed = 0; seed < SEEDS; seed++) {
    const operations = await pairOperations(drawHistory(new Random(seed)));
    const isRight = isLinearizable(operations, step, 0, true);
    expect(decide(operations), `seed ${seed}`).toBe(isRight ? 'found' : 'impossible');
    if (isRight) right++;
  }
  expect(Math.min(right, SEEDS - right)).toBeGreaterThan(SEEDS / 10);
});
