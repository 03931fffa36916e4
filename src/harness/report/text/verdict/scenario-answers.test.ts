import { expect, test } from 'vitest';
import { arrivals, scenarioOf } from '../../../load/users/testing/fake-server.ts';
import { runSchema, type ScenarioResult } from '../../../result/schema.ts';
import { sampleRun } from '../../../result/testing/sample-run.ts';
import { planQuestions } from '../../../verdict/planned-questions.ts';
import { describeCoverage } from '../../../verdict/questions.ts';
import { AFTER, countedScenario, CRASH, type Tries } from '../../../verdict/testing/counted-scenario.ts';
import { type Removal, removeOne, withLessEvidence } from '../../../verdict/testing/remove-evidence.ts';
import { html } from '../../formats/html.ts';
import { markdown } from '../../formats/markdown.ts';
import { screen } from '../../formats/screen.ts';
import { text } from '../../formats/text.ts';
import { answerRun, exitOf } from './exit.ts';
import { outcomeOf } from './outcome.ts';
import { shownThresholds } from './threshold-table.ts';
import { workloadKinds } from '../../../workloads/registry.ts';
import { defineWorkload } from '../../../workloads/checked/checked-workload.ts';

const valid = scenarioOf({ a: arrivals(10, '20s') }, { thresholds: { operations_failed: ['rate<1'], response_time: ['max<9'] } });
const faults = [{ kind: 'crash', target: 'db', atMs: 5_000, durationMs: 1_000 }];
const planned = planQuestions({ ...valid, name: 'steady', faults });

function measured(after: Tries = { ok: 50 }, change?: (scenario: ScenarioResult) => unknown): ScenarioResult {
  const tries = [{ ok: 50 }, { in: CRASH, failed: 10 }, { in: AFTER, ...after }];
  const counted = countedScenario({
    tries,
    faults: [CRASH],
    thresholds: { operations_failed: 'rate<1', response_time: 'max<9' },
  });
  const scenario = { ...counted, checks: counted.checks.slice(0, 1), configuration: { faults, recoveryMs: 2_000 } };
  change?.(scenario);
  return scenario;
}

const partsOf = (scenario: ScenarioResult) => ({ status: 'complete' as const, microbenchmarks: [], scenarios: [scenario] });
const exitCode = (scenario: ScenarioResult) => exitOf(partsOf(scenario), planned).code;
const runOf = (scenario: ScenarioResult) => {
  const parts = partsOf(scenario);
  return runSchema.parse({ ...sampleRun(), ...parts, questions: answerRun(parts, planned), exit: exitOf(parts, planned) });
};
const slow = ({ thresholds }: ScenarioResult) => Object.assign(thresholds[1], { passed: false, observed: 20 });
const UNMEASURED = { passed: false, observed: undefined, undecided: true };

test.for([screen, text, markdown, html])('the report $name says how much was judged', async (reporter) => {
  const run = runOf(measured());
  expect(run.exit.code).toBe(0);
  expect(await reporter.render(run, { resultPath: 'run.json' })).toContain(
    'Judged: 1 of 1 scenario, 1 of 1 load, 2 of 2 thresholds',
  );
});

test('a threshold without a value is open, and hides no missed one', () => {
  const scenario = measured(undefined, ({ thresholds }) => Object.assign(thresholds[0], UNMEASURED));
  const run = runOf(scenario);
  expect([run.exit.code, outcomeOf(run).words]).toEqual([96, 'undecided: not everything could be judged']);
  expect(describeCoverage(run.questions)).toContain('1 of 2 thresholds');
  slow(scenario);
  expect(exitCode(scenario)).toBe(99);
});

test('a load that ends with its fault does not ask for a recovery', () => {
  const run = runOf(measured({}, ({ loads }) => Object.assign(loads[0], { endMs: 6_000 })));
  expect([run.exit.code, describeCoverage(run.questions)]).toEqual([
    0,
    expect.stringContaining('Outside the scope: 1 recovery check'),
  ]);
});

test('a workload that nothing checks asks no question about correctness', () => {
  const operations = { read: { usage: 'read()', call: async () => {} } };
  const plan = () => ({ next: () => ({ operation: 'read' }) });
  workloadKinds.register(
    {
      own: defineWorkload({
        kind: 'only-reads',
        summary: 'reads, and does not check what it gets',
        options: {},
        operations,
        plan,
      }),
    },
    'own.ts',
  );
  const unchecked = scenarioOf({ a: arrivals(10, '20s', { workload: { kind: 'only-reads', client: () => ({}) } }) });
  expect([valid, unchecked].map((each) => planQuestions(each).some(({ figure }) => figure === 'correctness'))).toEqual([
    true,
    false,
  ]);
});

test('an older result keeps the verdict that it recorded', () => {
  const older = { ...runOf(measured(undefined, slow)), questions: undefined, exit: { code: 0, reasons: [] } };
  expect(outcomeOf(older)).toEqual({ passed: true, words: 'passed', reasons: [] });
});

const REMOVALS: Record<string, Removal<ScenarioResult>> = {
  'a threshold': ({ thresholds }, random) => removeOne(thresholds, random),
  "a threshold's value": ({ thresholds }, random) => Object.assign(random.pick([{}, ...thresholds]), UNMEASURED),
  'a load': ({ loads }, random) => removeOne(loads, random),
  'a fault': (scenario, random) => removeOne(scenario.faults, random),
  'a proof': (scenario) => scenario.faults.map(({ proof }) => (proof.proven = false)),
  'a check': ({ checks }, random) => removeOne(checks, random),
  'all checks': (scenario) => Object.assign(scenario, { checks: [], verdicts: { ...scenario.verdicts, correct: 'unchecked' } }),
  'a subject': ({ subjects }, random) => removeOne(subjects, random),
  'the tries after the fault': ({ subjects }) => subjects.map((each) => (each.periods = each.periods.slice(0, 2))),
  'the silences': (scenario) => delete scenario.silences,
};

test.for([
  ['missed a threshold', 99, measured(undefined, slow)],
  ['did not recover', 99, measured({ failed: 50 })],
  ['was wrong', 95, measured(undefined, ({ checks, verdicts }) => (checks[0].verdict = verdicts.correct = 'violated'))],
  ['has an unproven fault', 96, measured(undefined, (scenario) => (scenario.faults[0].proof.proven = false))],
] as const)('a run that %s never passes with less evidence', ([, code, whole]) => {
  expect(exitCode(whole)).toBe(code);
  for (const [scenario, removed] of withLessEvidence(whole, REMOVALS)) expect(exitCode(scenario), removed).not.toBe(0);
});

test('a missed threshold on failures counts as judged if nothing succeeded, and adds no reason', () => {
  const scenario = countedScenario({ tries: [{ failed: 8 }], thresholds: { operations_failed: 'rate<0.01' } });
  Object.assign(scenario.thresholds[0], { passed: false, observed: 1 });
  Object.assign(scenario.totals, { ok: 0, fail: 8, info: 0 });
  expect(describeCoverage(answerRun(partsOf(scenario), []))).toContain('2 of 2 thresholds');
  expect(exitOf(partsOf(scenario))).toEqual({ code: 99, reasons: [expect.stringContaining('all 8')] });
});

test('the count of thresholds is that of their list', () => {
  const thresholds = { operations_failed: ['rate<0.01', 'rate<1'], response_time: ['max<9'] };
  const plan = planQuestions({ ...scenarioOf({ a: arrivals(10, '20s') }, { thresholds }), name: 'steady' });
  const held = measured(undefined, (scenario) => scenario.thresholds.push({ ...scenario.thresholds[0], threshold: 'rate<0.01' }));
  expect(shownThresholds(held).map(({ threshold }) => threshold)).toEqual(['max<9', 'rate<0.01']);
  expect(describeCoverage(answerRun(partsOf(held), plan))).toContain(' 2 of 2 thresholds');
});
