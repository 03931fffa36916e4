import { expect, test } from 'vitest';
import type { DataGrowth } from '../../../result/parts/data-growth.ts';
import { startGrowingSides } from './joint-growth.ts';

test.for([
  [2, 'start base, start head, head 7, stop head, stop base'],
  [1, 'start base, stop base, start head, head 7, stop head'],
] as const)('a machine for %d systems measures one at a time, and stops a side that gets no plan', async ([room, expected]) => {
  const events: string[] = [];
  let running = 0;
  const sides = await startGrowingSides(
    async (side, given) => {
      if (running === room) return { problem: 'address in use' } as DataGrowth;
      running++;
      events.push(`start ${side}`);
      const plan = await (given.awaitPlan?.() ?? given);
      if (plan !== undefined) events.push(`${side} ${plan.budgetMs}`);
      running--;
      events.push(`stop ${side}`);
      return {} as DataGrowth;
    },
    { budgetMs: 1 },
  );
  await sides.grow('head', { budgetMs: 7 });
  await sides[Symbol.asyncDispose]();
  expect(events.join(', ')).toBe(expected);
});
