import { expect, test } from 'vitest';
import { planCounting } from './count-plan.ts';

const plan = (needs, changes = []) =>
  planCounting(() => ({ needs: { doubtful: [], rare: [], fewestRequests: 1, ...needs }, changes }), false);

test.for([
  [{ doubtful: ['a'], rare: ['b'] }, 3, 0, { rounds: 5, ms: 15_000, focus: new Set(['a', 'b']) }],
  [{ rare: ['b'] }, 149, 0, { rounds: 74, ms: 15_000, focus: new Set(['b']) }],
  [{}, 10, 19_999, { rounds: 140, ms: 1, focus: new Set() }],
  [{}, 10, 20_000, { rounds: 110, ms: 40_000, focus: new Set() }],
])('the next batch for %j after %i rounds and %i ms', ([needs, rounds, elapsedMs, batch]) =>
  expect(plan(needs).planMore({}, { rounds, elapsedMs })).toEqual(batch),
);

test('a gate without times begins with five rounds, and asks for the jobs that it needs', () => {
  expect([
    plan().first,
    plan({ jobs: true }).needsJobs(),
    plan({ doubtful: ['a'] }, [{ verdict: 'undecided' }]).planMore({}, { elapsedMs: 150_000 }),
  ]).toEqual([{ rounds: 5, ms: 5_000 }, true, undefined]);
});
