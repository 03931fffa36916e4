// A service that computes and sends no spans, beside the things that look like it.

import { expect, test } from 'vitest';
import type { RouteComputing, SurveyedRoute } from '../../result/parts/survey.ts';
import { diagnosed, type MadeOptions } from './testing/made-run.ts';

const MERGE = { name: 'merge', file: 'api/export.py', line: 41, share: 0.95 };

function makeRoute(name: string, timeMs: number, computing: Omit<RouteComputing, 'service'>): SurveyedRoute {
  const range = (value: number) => ({ min: value, median: value, max: value });
  const counts = { statements: range(0), rows: range(0), calls: range(0), repeats: 0, links: [] };
  return {
    load: 'calls',
    name,
    sent: 3,
    failed: 0,
    figures: { ...counts, timeMs: range(timeMs), computing: [{ service: 'api', ...computing }] },
  };
}

function findIn(requestMs: number, options: MadeOptions) {
  return diagnosed((request) => request.own(requestMs), { isTraced: false, ...options }).diagnosis?.findings;
}

const findInSurvey = (...routes: SurveyedRoute[]) => findIn(2, { more: { survey: { durationMs: 1, rounds: 3, routes } } });

test('routes with the same hot function share a finding, and a route without a profile has its own', () => {
  const heavy = { cpuMs: 80, minCpuMs: 70 };
  const profiled = ['GET /a', 'GET /b'].map((name) => makeRoute(name, 90, { ...heavy, functions: [MERGE] }));
  expect(findInSurvey(...profiled, makeRoute('GET /c', 100, heavy))).toMatchObject([
    {
      sentence: expect.stringContaining('mostly in `merge` (`api/export.py:41`)'),
      routes: [{ name: 'GET /a' }, { name: 'GET /b' }],
    },
    { headline: 'Slow code in GET /c: 80.0ms of CPU, 80% of its time' },
  ]);
});

test('a route that mostly waits, or that is cheap once it is warm, gets no finding', () => {
  expect(
    findInSurvey(makeRoute('GET /a', 900, { cpuMs: 40, minCpuMs: 40 }), makeRoute('GET /b', 50, { cpuMs: 45, minCpuMs: 4 })),
  ).toEqual([]);
});

test('without a survey, the CPU time must match the requests', () => {
  const withRequests = (second: number) => (second % 2 === 0 ? 0.07 : 0);
  expect(findIn(70, { rate: 0.5, figures: { cpu: withRequests } })).toMatchObject([{ kind: 'saturated-cpu', service: 'api' }]);
  expect(findIn(70, { rate: 0.5, figures: { cpu: 0.035 } }), 'also used between requests').toEqual([]);
  expect(findIn(70, { rate: 2, figures: { cpu: 0.5 } }), 'more than the requests last').toEqual([]);
  expect(findIn(400, { rate: 2, figures: { cpu: 0.1 } }), 'the requests mostly wait').toEqual([]);
});

test('a route that a job has met is blamed only for steady CPU time', () => {
  const findAt = (minCpuMs: number) => findInSurvey({ ...makeRoute('POST /a', 150, { cpuMs: 117, minCpuMs }), open: 'a job' });
  expect([findAt(70)?.length, findAt(110)?.length]).toEqual([0, 1]);
});
