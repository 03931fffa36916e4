import { expect, test } from 'vitest';
import { surveyedRun } from '../../page/testing/surveyed-run.ts';
import { renderScreen } from '../screen.ts';
import { describeSlowRoutes } from './slow-routes.ts';

const route = { load: 'shop', name: 'GET /page' };
const computing = [
  { service: 'api', cpuMs: 90, minCpuMs: 20, functions: [{ name: 'render', file: 'page.py', line: 7, share: 0.8 }] },
  { service: 'db', cpuMs: 150, minCpuMs: 150 },
];

/** The request makes two queries of 150 ms, which overlap for 100 ms. */
function describe(median, findings = []) {
  const example = { calls: [0, 50].map((startMs) => ({ index: 0, startMs, durationMs: 150 })) };
  return describeSlowRoutes({
    survey: { routes: [{ ...route, figures: { timeMs: { median }, computing } }] },
    calls: { routes: [{ ...route, byName: [{ from: 'api', to: 'db', kind: 'statement' }], example }] },
    diagnosis: { findings },
  });
}

test('a slow route without a finding names its queries, its function and the rest', () => {
  expect(describe(400)).toEqual([
    'GET /page takes 400ms alone: 200ms in 2 queries to db; 110ms outside the measured calls and CPU time; 90.0ms of CPU in api, 80% of it in render (page.py:7)',
  ]);
});

test.for([
  ['is quick', 99, [], 0],
  ['has a finding with most of its time', 400, [{ routes: [route], share: 0.8 }], 0],
  ['has a small finding', 400, [{ routes: [route], share: 0.3 }], 1],
  ["shares another route's finding", 400, [{ routes: [{ ...route, name: 'GET /' }, route], share: 0.8 }], 1],
])('a route that %s', ([, median, findings, count]) => expect(describe(median, findings)).toHaveLength(count));

test('a full screen keeps the slowest route', () => {
  expect(renderScreen(surveyedRun(1_000), { width: 100, colour: false, folder: '.' })).toContain(
    'GET /route/1000 takes 1.0s alone',
  );
});
