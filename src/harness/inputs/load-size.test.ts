import { expect, test } from 'vitest';
import { external } from '../scenario/scenario.ts';
import { validateScenario } from '../scenario/validate.ts';
import { describeCoverage } from './coverage.ts';
import { fitSize, fitToSurvey } from './load-size.ts';

const flows = (count, requests, ms) => Array.from({ length: count }, () => Array(requests).fill(ms));

test.for([
  ['a quick flow keeps the usual size', {}, flows(1, 3, 2), [10, 10, 10, 30]],
  ['an iteration of 49 s ends before the next', {}, flows(1, 7, 7_000), [0.01, 120, 40, 270]],
  ['many flows run four times each', {}, flows(15, 20, 20), [1, 60, 10, 30]],
  ['a given rate still reaches every flow', { ratePerSecond: 0.1 }, flows(15, 20, 20), [1.5, 40, 10, 30]],
  ['given values stay', { vus: 2, durationMs: 1_000, timeoutMs: 40_000 }, flows(15, 20, 20), [undefined, 1, 40, 40]],
])('%s', ([, given, timesMs, expected]) => {
  const { ratePerSecond, durationMs, timeoutMs, gracefulStopMs } = fitSize(given, timesMs).size;
  expect([ratePerSecond, ...[durationMs, timeoutMs, gracefulStopMs].map((ms) => ms / 1_000)]).toEqual(expected);
});

test('only an operation that succeeded counts as tested', () => {
  const flow = { operations: ['a', 'b', 'c', 'd'], secured: ['a', 'c'], leftOut: [{}] };
  const requests = [
    { count: 4, failed: 3 },
    { name: 'a', count: 2, failed: 1 },
    { name: 'b', count: 2, failed: 2 },
  ];
  expect(describeCoverage(flow, requests)).toBe(
    'The load tested 1 of 5 operations, 1 of them with a login. b never succeeded. It did not reach c and 1 more: an id was missing, or --duration was too short.',
  );
});

test.for([
  [40, { rate: 10, startTimeMs: 0, durationMs: 10_000 }, 2_000],
  [2_400, { rate: 0.1, startTimeMs: 5_000, durationMs: 40_000 }, 20_000],
])('two URLs that take %i ms in the survey', ([min, second, timeoutMs]) => {
  const workload = { kind: 'http', url: 'http://127.0.0.1/' };
  const load = { executor: 'constant-arrival-rate', rate: 10, duration: '10s', preAllocatedVUs: 20, maxVUs: 600, workload };
  const usual = validateScenario({ name: 'a', description: 'a', system: external(), loads: { url1: load, url2: load } }, 'a');
  const route = { sent: 3, figures: { timeMs: { min } } };
  const { scenario } = fitToSurvey({}).resize(usual, { rounds: 3, routes: [route, route] });
  expect(scenario).toMatchObject({ operationTimeoutMs: timeoutMs, loads: { url2: second } });
});

test('--rate sends each operation as often as it did before documents were split', () => {
  expect(fitSize({ ratePerSecond: 2 }, [[1], [1], [1]]).size.ratePerSecond).toBe(6);
});
