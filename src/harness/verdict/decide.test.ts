import { expect, test } from 'vitest';
import { exitOf } from '../report/text/verdict/exit.ts';
import type { OwnMetric } from '../result/parts/own-metrics.ts';
import type { LoadResult, ObserverCost, ScenarioResult } from '../result/schema.ts';
import { sampleRun } from '../result/testing/sample-run.ts';
import { findFailedSubject, reasonsFor } from './decide.ts';
import { countedScenario, WARMUP } from './testing/counted-scenario.ts';
import { decideInWords } from './testing/sentences.ts';

const healthy = (thresholds = {}) => countedScenario({ tries: [{ kind: 'iteration', ok: 20 }], thresholds });
const exitCode = (scenario: ScenarioResult) => exitOf({ status: 'complete', microbenchmarks: [], scenarios: [scenario] }).code;
const own = (name: string, kind = 'rate') => [{ kind, load: 'a', name, count: 20, passed: 20 } as OwnMetric];

test('a threshold on a built-in metric that is named like an own one is not judged', () => {
  expect(decideInWords({ ...healthy({ errors: 'rate<0.1' }), ownMetrics: own('errors') })).toEqual([
    "96 the threshold on errors is ambiguous: it selects the built-in metric, but the load a has its own rate 'errors'. Write 'rate{name:errors}' to judge that one, or rename it",
  ]);
});

test.each([
  [{ 'errors {load:a,phase:baseline}': 'rate<0.1' }, own('errors'), 96],
  [{ iterations: 'count>1' }, own('iterations', 'counter'), 96],
  [{ errors: 'rate<0.1', 'rate{name:other}': 'rate<0.1' }, own('errors'), 96],
  [{ errors: 'rate<0.1', 'counter{name:errors}': 'count<1' }, own('errors'), 96],
  [{ errors: 'rate<0.1', 'rate{name:errors}': 'rate<0.1' }, own('errors'), 0],
  [{ 'errors{load:a,code:500}': 'rate<0.1' }, own('errors'), 0],
  [{ 'errors{load:b}': 'rate<0.1' }, own('errors'), 0],
  [{ errors: 'rate<0.1' }, own('errors', 'check'), 0],
  [{ errors: 'rate<0.1' }, own('refusals'), 0],
  [{}, own('operations_failed'), 0],
])('the thresholds %j beside %j give the exit code %i', (thresholds, ownMetrics, expected) => {
  expect(exitCode({ ...healthy(thresholds), ownMetrics })).toBe(expected);
});

test('a percentile that looks like a share is undecided', () => {
  expect(decideInWords(healthy({ response_time: 'p(0.95)<500' }))).toEqual([
    '96 threshold response_time: p(0.95) judges only the lowest 0.95% of the values; did you mean p(95)?',
  ]);
  expect(decideInWords(healthy({ response_time: 'p(0.5)<500' }))).toHaveLength(1);
  for (const threshold of ['p(95)<500', 'p(1)<500', 'p(0.1)>5', 'p(0)>0', 'max<5'])
    expect(decideInWords(healthy({ response_time: threshold }))).toEqual([]);
});

test('iterations that were cut off, and rows that ran out, get warnings', () => {
  const scenario = healthy();
  Object.assign(scenario.loads?.[0] as LoadResult, { cutOffInPause: 4, rowsRanOutAtMs: 2_500 });
  expect(decideInWords(scenario)).toEqual([
    expect.stringMatching(/^0 4 of 20 iterations of the load a were cut off in a pause\. .* raise gracefulStop/),
    expect.stringMatching(/^0 the load a ended early, after 20 iterations: its rows of data ran out at 2\.5s/),
  ]);
  expect(exitCode(scenario)).toBe(0);
  expect(decideInWords({ ...scenario, status: 'interrupted' })).toHaveLength(1);
});

test('a result keeps the reasons that it has recorded, and one without subjects gets no new ones', () => {
  const broken = countedScenario({ tries: [{ ok: 5_000 }, { name: 'buy', failed: 9 }], thresholds: { errors: 'rate<0.1' } });
  expect(findFailedSubject(broken)).toMatchObject({ kind: 'never-succeeded' });
  expect(reasonsFor({ ...broken, reasons: [] })).toEqual([]);
  expect(reasonsFor({ ...broken, subjects: undefined, ownMetrics: own('errors') })).toEqual([]);
});

test('a warning or a threshold is no failed subject', () => {
  expect(findFailedSubject(countedScenario({ tries: [{ ok: 50 }, { name: 'buy', failed: 1 }] }))).toBeUndefined();
});

test('a warning does not hide a failure, and is not among the reasons of the exit code', () => {
  const scenario = { ...healthy(), invalid: ['late'] };
  Object.assign(scenario.loads?.[0] as LoadResult, { cutOffInPause: 4 });
  expect(exitOf({ status: 'complete', microbenchmarks: [], scenarios: [scenario] })).toEqual({
    code: 96,
    reasons: ['steady: invalid: late'],
  });
});

test.each([
  [0, 0],
  [1, 96],
])('a measurement of the cost of tracing with %i invalid runs ends with %i', (invalidRuns, code) => {
  const observerCost = { rounds: 2, observers: [], invalidRuns } as unknown as ObserverCost;
  expect(exitOf({ status: 'complete', microbenchmarks: [], scenarios: [], observerCost }).code).toBe(code);
});

test('an undecided threshold on failures is no failure', () => {
  const scenario = healthy({ 'errors{code:500}': 'count==0' });
  Object.assign(scenario.thresholds[0] as object, { passed: false, undecided: true });
  expect(exitCode(scenario)).toBe(96);
});

test('a threshold that is undecided does not hide one that has failed', () => {
  const scenario = healthy({ 'metric{name:hits_total}': 'count<45', response_time: 'med<100' });
  Object.assign(scenario.thresholds[0] as object, { passed: false, undecided: true, observed: 38, bound: 'at least' });
  Object.assign(scenario.thresholds[1] as object, { passed: false, observed: 405 });
  expect(exitCode(scenario)).toBe(99);
});

test("a load's only operation is not reported beside its load", () => {
  const tries = [{ in: WARMUP, ok: 5 }, { failed: 9 }];
  expect(decideInWords(countedScenario({ tries, thresholds: { operations_failed: 'rate<0.9' } }))).toEqual([
    expect.stringContaining('threshold operations_failed{load:a} rate<1 did not hold'),
  ]);
});

test.each([
  [false, 99],
  [true, 0],
])('a member that did not survive, and whose end is excused: %s, gives the exit code %i', (excused, expected) => {
  const casualty = { member: 'db', what: 'not-started' as const, atMs: 6_000, reason: 'it ended', lastLines: [], excused };
  expect(exitCode({ ...healthy(), casualties: [casualty] })).toBe(expected);
});

test('a run of one scenario and one microbenchmark has measured something', () => {
  const microbenchmarks = sampleRun().microbenchmarks.slice(0, 1);
  expect(exitOf({ status: 'complete', microbenchmarks, scenarios: [healthy()] }).code).toBe(0);
});

test('a load without a success fails a run that was cut short, although a threshold allows every failure', () => {
  const story = { tries: [{ failed: 20 }], thresholds: { operations_failed: 'rate<=1' }, status: 'aborted' } as const;
  expect(countedScenario(story).thresholds.filter(({ passed }) => !passed)).toMatchObject([{ threshold: 'rate<1' }]);
});
