import { expect, test } from 'vitest';
import { known } from '../../../../runtime/assert.ts';
import type { PlannedQuestion } from '../../../result/parts/questions.ts';
import type { Run, ScenarioResult } from '../../../result/schema.ts';
import { sampleRun } from '../../../result/testing/sample-run.ts';
import { answerRun } from './exit.ts';
import { showResult } from './shown-result.ts';

/** Shows both scenarios of the sample, whose first one is changed. One of its microbenchmarks has failed. */
function showBoth(change: Partial<ScenarioResult>, planned: readonly PlannedQuestion[] = []) {
  const sample = sampleRun();
  const [steady, crash] = sample.scenarios as [ScenarioResult, ScenarioResult];
  const parts = { ...sample, scenarios: [{ ...steady, ...change }, crash] };
  const run: Run = { ...parts, questions: answerRun(parts, planned) };
  const [first, second] = run.scenarios.map((scenario) => showResult(run, scenario, 'report.html').shown);
  return { first: known(first, 'a scenario'), second: known(second, 'a scenario') };
}

test('a scenario has its own verdict, with what did not hold first', () => {
  const held = { metric: 'operations_failed', threshold: 'rate<0.01', observed: 0, passed: true, aborted: false };
  const missed = { metric: 'response_time', threshold: 'p(99)<100', observed: 250, passed: false, aborted: false };
  const ownMetrics = [{ kind: 'check', load: 'a', name: 'has items', count: 1_200, passed: 3 } as const];
  const { first, second } = showBoth({ thresholds: [held, missed], ownMetrics });
  expect(first).toMatchObject({ exitCode: 99, verdict: { verdict: 'thresholds not held', commit: 'eb14d2c' } });
  expect(first.reasons).toEqual([{ kind: 'reason', reason: expect.stringMatching(/response_time p\(99\)<100.*250ms/) }]);
  expect(first.judgements.map(({ result, name, observed }) => `${result}: ${name} ${observed}`)).toEqual([
    'not held: response_time 250ms',
    'misses: check: has items 3 of 1,200 passed',
    'held: operations_failed 0%',
    'valid: linearizability 10,000 operations',
    'valid: acknowledged-writes 10,000 operations',
  ]);
  expect(second).toMatchObject({ exitCode: 0, verdict: { verdict: 'passed' }, reasons: [] });
  expect(second.faults).toMatchObject([{ fault: expect.stringMatching(/^crash of leader \(n\d\)$/) }]);
});

test.each<[string, Partial<ScenarioResult>, number]>([
  ['did not start', { status: 'failed', statusReason: 'api was not ready' }, 1],
  ['was interrupted', { status: 'interrupted' }, 105],
  ['is invalid', { invalid: ['the generator was late'] }, 96],
])('a scenario that %s does not pass', (_, change, exitCode) => {
  const { first, second } = showBoth(change);
  expect([first.exitCode, second.exitCode]).toEqual([exitCode, 0]);
  expect(first.verdict.verdict).not.toBe('passed');
});

test('the first five findings are shown by their headlines, with their remedies', () => {
  const findings = Array.from({ length: 7 }, (_, at) => ({
    kind: 'n-plus-one',
    headline: `N+1 query ${at}`,
    sentence: 'a long sentence',
    evidence: [],
    remedy: 'Fetch all rows.',
    link: { to: 'profile', member: 'api' } as const,
  }));
  const { first } = showBoth({ diagnosis: { findings, notKnown: [], summary: '' } });
  expect(first.findings).toEqual([0, 1, 2, 3, 4].map((at) => ({ finding: `N+1 query ${at}`, remedy: 'Fetch all rows.' })));
});

test('a planned question without an answer is no pass', () => {
  const { first, second } = showBoth({}, [{ topic: 'threshold', name: 'steady: checks rate>0.9' }]);
  expect([first.exitCode, second.exitCode]).toEqual([96, 0]);
});
