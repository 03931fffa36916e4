import { expect, test } from 'vitest';
import type { CheckResult, ScenarioResult } from '../../../result/schema.ts';
import { sampleRun } from '../../../result/testing/sample-run.ts';
import { judgeSpeed } from '../../../run/scenario-result.ts';
import { decide } from '../../../verdict/decide.ts';
import { describeWarnings } from './reason-sentences.ts';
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

test.each([
  [580, '; 580 with those outside the load, such as final reads'],
  [480, ''],
])('a violation in a history of %i operations says why the load had another number', (operations, words) => {
  const [scenario] = sampleRun().scenarios as [ScenarioResult];
  const check = { workload: 'registers', verdict: 'violated', operations, durationMs: 1, counts: {} } as const;
  const checks = ['linearizability', 'replicas'].map((checker) => ({ ...check, checker }));
  const checked = { operations: 480, of: 480, succeeded: 322 };
  const lines = verdictsOf({ ...scenario, checks, checked, verdicts: { ...scenario.verdicts, correct: 'violated' } });
  const said = lines.find(({ question }) => question === 'correct?')?.words;
  expect(said?.split('; 480 operations recorded, 322 of them succeeded')[1]).toBe(words);
});

test.each([
  ['valid', '; all 480 operations checked, '],
  ['unknown', '; 480 operations recorded, '],
])('only a valid history is called checked: %s', (verdict, words) => {
  const [scenario] = sampleRun().scenarios as [ScenarioResult];
  const checks = [{ checker: 'bank', workload: 'bank', verdict, operations: 480, durationMs: 1, counts: {} }];
  const checked = { operations: 480, of: 480, succeeded: 322 };
  const lines = verdictsOf({ ...scenario, checks, checked, verdicts: { ...scenario.verdicts, correct: verdict } });
  expect(lines.find(({ question }) => question === 'correct?')?.words).toContain(words);
});

/** Returns the verdict `fast?` and the warnings of a scenario whose only threshold has held. */
function showHeld(threshold: object, lateness?: string[]): string[] {
  const thresholds = [{ passed: true, aborted: false, observed: 0, ...threshold }];
  const measured = { ...sampleRun().scenarios[0], thresholds, lateness };
  const verdicts = { ...measured.verdicts, fast: judgeSpeed(thresholds) };
  const scenario = { ...measured, verdicts, reasons: decide(measured) };
  const [{ symbol, words }] = verdictsOf(scenario);
  return [`${symbol} ${words.split(';')[0]}`, ...describeWarnings(scenario)];
}

test('a late run whose thresholds are not about speed has no tick for its speed', () => {
  expect(showHeld({ metric: 'counter{name:oversold}', threshold: 'count<1' }, ['it was late'])).toEqual([
    '– no threshold is about times or rates',
    'the times and rates of this run are unreliable: it was late',
  ]);
});

test('a late run that kept a limit on its times says why that counts', () => {
  expect(showHeld({ metric: 'response_time', threshold: 'p(99)<100' }, ['it was late'])).toEqual([
    '✓ its threshold held',
    'the thresholds held, although the times may include delays of the load generator: it was late',
  ]);
});

test.for([
  ['counter{name:oversold}', 'count<1'],
  ['memory', 'max<100MB'],
])('a limit on %s alone gives no tick for speed', ([metric, threshold]) => {
  expect(showHeld({ metric, threshold })).toEqual(['– no threshold is about times or rates']);
});

test('thresholds without samples give no tick', () => {
  const [verdict] = showHeld({ metric: 'response_time', threshold: 'p(99)<100', unsampled: true });
  expect(verdict).toBe('– no threshold on times or rates had any samples');
});
