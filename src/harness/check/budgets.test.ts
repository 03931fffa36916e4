// With any budget, a wrong history is never valid, and a right one never violated. The simulations know which is which, and share
// no code with the checkers.

import { expect, test } from 'vitest';
import { Random } from '../../runtime/random.ts';
import type { HistoryEvent } from '../history/event.ts';
import { ROWS } from './testing/at-size/rows.ts';
import { nameRow } from './testing/at-size/tally.ts';
import { drawBudget, judgeWithin } from './testing/budgets.ts';

/** Histories for each anomaly. CHECK_SEEDS draws more. */
const SEEDS = Number(process.env['CHECK_SEEDS'] ?? 100) / 100;

test.each(ROWS.map((row) => [nameRow(row), row] as const))('%s', { tags: 'heavy' }, async (name, row) => {
  for (let seed = 0; seed < SEEDS; seed++) {
    for (const anomaly of [undefined, ...row.anomalies]) {
      const random = new Random(seed).fork(`${name} ${anomaly}`);
      const events: HistoryEvent[] = [];
      const load = { random, operations: 60, clients: random.integer(1, 5), hasOutage: random.chance(0.5) };
      row.simulate({ ...load, onEvent: (event) => events.push(event) }, anomaly);
      const right = anomaly === undefined ? 'valid' : 'violated';
      for (const budget of [{ maxSteps: 1 }, drawBudget(random)])
        expect([right, 'unknown'], `${anomaly}, seed ${seed}`).toContain(await judgeWithin(events, row, budget));
    }
  }
});
