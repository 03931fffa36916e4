import { expect, test } from 'vitest';
import type { CheckResult, ScenarioResult } from '../result/schema.ts';
import { sampleRun } from '../result/testing/sample-run.ts';
import { verdictsOf } from './verdict-lines.ts';

test('what was checked names each workload once', () => {
  const [, crash] = sampleRun().scenarios;
  const check = (checker: string, workload?: string): CheckResult => ({
    checker,
    verdict: 'valid',
    operations: 9,
    durationMs: 1,
    counts: {},
    ...(workload !== undefined && { workload }),
  });
  const checks = [check('linearizability', 'registers'), check('acknowledged-writes', 'set'), check('set', 'set')];
  const wordsOf = (scenario: ScenarioResult) => verdictsOf(scenario).find(({ question }) => question === 'correct?')?.words;
  const checked = { operations: 9, of: 9, succeeded: 9 };
  expect(wordsOf({ ...(crash as ScenarioResult), checks, checked })).toMatch(
    /^linearizability of registers, acknowledged-writes and consistency of set; /,
  );
});

test.each([
  [{ nodes: 3, compared: 2 }, '; the databases of 2 of 3 were compared'],
  [{ nodes: 3, compared: 0 }, '; their databases were not compared'],
  [{ nodes: 1, compared: 0 }, ''],
  [{ nodes: 3 }, ''],
])('the verdict on nodes with %j says whether their databases were compared', (counts, words) => {
  const [scenario] = sampleRun().scenarios as [ScenarioResult];
  const checks: CheckResult[] = [{ checker: 'raft-invariants', verdict: 'valid', operations: 9, durationMs: 1, counts }];
  const verdicts = verdictsOf({ ...scenario, checks, verdicts: { ...scenario.verdicts, nodes: 'valid' } });
  expect(verdicts.find(({ question }) => question === 'nodes?')?.words).toBe(`they kept Raft's invariants in 9 events${words}`);
});
