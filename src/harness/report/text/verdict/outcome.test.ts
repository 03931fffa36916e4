import { expect, test } from 'vitest';
import type { LoadResult, Run, ScenarioResult } from '../../../result/schema.ts';
import { sampleRun } from '../../../result/testing/sample-run.ts';
import { exitOf } from './exit.ts';
import { outcomeOf } from './outcome.ts';

function judged(change: (scenario: ScenarioResult) => void): Run {
  const run = sampleRun();
  const [, crash] = run.scenarios;
  run.scenarios = [crash as ScenarioResult];
  change(run.scenarios[0] as ScenarioResult);
  return { ...run, exit: exitOf({ ...run, microbenchmarks: [] }) };
}

const load: LoadResult = { load: 'orders', ended: 9, ok: 0, failed: 9, dropped: 0, runningMs: 1_000, okPerSecond: 0 };

test('of a run without any success that is the news, and not that thresholds on failures were crossed', () => {
  const threshold = { metric: 'operations_failed', threshold: 'rate<0.01', passed: false };
  const down = judged((scenario) => Object.assign(scenario, { loads: [load], thresholds: [threshold], failures: [] }));
  expect(outcomeOf(down)).toEqual({
    passed: false,
    words: 'nothing succeeded',
    reasons: ['all 9 operations of the load orders failed'],
  });
  const half = [load, { ...load, load: 'carts', ok: 9, failed: 0 }];
  const limping = outcomeOf(
    judged((scenario) => Object.assign(scenario, { loads: half, thresholds: [threshold], failures: [] })),
  );
  expect(limping.words).toBe('thresholds not held');
  expect(limping.reasons).toHaveLength(2);
});

test('reasons name their scenario where there are several', () => {
  const slow = (scenario: ScenarioResult) => Object.assign(scenario.verdicts, { changed: 'slower' });
  const one = judged(slow);
  expect(outcomeOf(one).reasons).toEqual(['slower than the commit it was compared with']);
  const two = { ...one, scenarios: [...one.scenarios, ...one.scenarios] };
  expect(outcomeOf(two).reasons).toEqual(['leader-crash: slower than the commit it was compared with']);
});
