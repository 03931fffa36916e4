import { expect, test } from 'vitest';
import { describeMissingUrls, describeShortLoad, describeTotalFailure, isOverloadAvoided } from './survey-notes.ts';
import { recordFixedRoutes } from '../result/testing/sample-run.ts';

function makeSurvey(failures: object[], more = {}) {
  const loads = { url1: { workload: { kind: 'http', method: 'GET', url: '/explore' } } };
  return {
    configuration: { loads },
    routes: recordFixedRoutes(loads),
    loads: [{ load: 'url1' }],
    totals: { started: 40, ok: 0 },
    survey: { routes: [{ sent: 3, failed: 3 }] },
    faults: [],
    failures: failures.map((each) => ({ load: 'url1', outcome: 'fail', phase: 'baseline', ...each })),
    ...more,
  };
}

test('an overload of the short load is explained, and hides no error', () => {
  const survey = makeSurvey([
    { code: 'cut-off', count: 20 },
    { code: 'deadline-exceeded', count: 5 },
    { code: 'HTTP_500', count: 1, message: 'deadlock' },
  ]);
  expect(describeShortLoad(survey)).toEqual([
    "in the survey's short load, 1 of 40 requests failed, most often in GET /explore: HTTP_500: deadlock",
    expect.stringMatching(/25 of 40 requests did not finish in time, most often in GET \/explore.*neither the counts.*--rate/),
  ]);
});

test.for([
  [10, 'a --rate below 10 avoids it'],
  [3, 'a lower --rate avoids it'],
])('the advice for loads at the rates 10 and %d is: %s', ([rate, advice]) => {
  const workload = { kind: 'http', method: 'GET', url: '/explore' };
  const configuration = { loads: { url1: { workload, rate: 10 }, url2: { workload, rate } } };
  expect(describeShortLoad(makeSurvey([{ code: 'cut-off', count: 20 }], { configuration }))[0]).toContain(advice);
});

test.for([
  [['cut-off'], 1, true],
  [['cut-off'], 10, false],
  [['cut-off', 'HTTP_500'], 1, false],
  [[], 1, false],
] as const)('whether failures with %j at the rate 10 need no note after a timed pass at %d', ([codes, timedRate, isAvoided]) => {
  const at = (rate: number) => ({ configuration: { loads: { url1: { workload: { kind: 'http', url: '/' }, rate } } } });
  const failures = codes.map((code) => ({ code, count: 5 }));
  expect(isOverloadAvoided(makeSurvey(failures, at(10)), makeSurvey([], at(timedRate)))).toBe(isAvoided);
});

test.for([
  [{}, true],
  [{ failed: 2 }, false],
  [{ failure: '500' }, false],
  [{ load: 'flow' }, false],
])('whether a route that differs by %j from a missing URL is named early', ([more, isNamed]) => {
  const survey = { routes: [{ load: 'url1', sent: 3, failed: 3, failure: '404', ...more }] };
  expect(describeMissingUrls(makeSurvey([], { survey }))?.includes('404 for GET /explore') ?? false).toBe(isNamed);
});

const TO_LOGIN = [{ code: 'HTTP_302', count: 40, message: 'redirects to /auth/login' }];

test('a survey without any success names the cause and the remedy', () => {
  expect(describeTotalFailure(makeSurvey(TO_LOGIN))).toMatch(/GET \/explore: HTTP_302: redirects to \/auth\/login.* with -H/);
});

test.for([{ totals: { ok: 1 } }, { survey: { routes: [{ sent: 3, failed: 2 }] } }, { outside: {} }])(
  'a survey with %j gets no early note',
  (more) => expect(describeTotalFailure(makeSurvey(TO_LOGIN, more))).toBeUndefined(),
);
