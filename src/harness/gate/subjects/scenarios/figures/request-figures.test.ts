import { expect, test } from 'vitest';
import { LatencyHistogram } from '../../../../result/statistics/histogram.ts';
import { makeResult, makeShop, WEB } from '../testing/scripted-sides.ts';
import { MEDIAN, TAIL, TIME } from './figure.ts';
import { allowDuration, allowDurationOverall } from './min-duration.ts';
import { failureShares, inTurns, overallFigures, requestTimes } from './request-figures.ts';

const atRate = (rate) => ({ ...makeShop({ loads: { web: { ...WEB, rate } } }), warmupMs: 20_000 });
const closed = makeShop({ loads: { web: { executor: 'constant-vus', vus: 4, duration: '9s', workload: WEB.workload } } });

// Ten seconds follow the warm-up, and 70% of their arrivals count.
test.for([
  [90, -1, []],
  [90, 0, ['p90']],
  [99, -1, ['p95']],
  [99, 0, ['p99']],
])('the tail at the rate that p%i needs, plus %i', ([percentile, more, tail]) => {
  expect(
    overallFigures(atRate(Math.ceil(LatencyHistogram.samplesFor(percentile) / 7) + more)).map(({ name, value }) => [name, value]),
  ).toEqual(['p50', ...tail].map((name) => [name, undefined]));
});

test('only the tail needs samples, and a turn may be too short for them', () => {
  const needed = LatencyHistogram.samplesFor(99);
  const scenario = atRate(needed);
  const [statistic] = makeResult().statistics;
  const [p50, p99] = overallFigures(scenario, makeResult({ statistics: [statistic, { ...statistic, load: 'closed' }] }));
  expect([p50, p99]).toEqual([
    { name: 'p50', rule: TIME, value: 1 },
    { name: 'p99', rule: TIME, value: 1, samples: { count: 1, needed } },
  ]);
  const tail = { ...TIME, leastChange: Math.log(1.25) };
  expect(
    [
      [p50, 1],
      [p99, 1_000],
      [p99, 999],
    ].map(([figure, turnMs]) => inTurns(figure, scenario, turnMs).rule),
  ).toEqual([MEDIAN, tail, { ...tail, notRequired: expect.stringContaining('too short') }]);
});

test('throughput counts only the time in which a side had the load', () => {
  expect([makeResult(), undefined].map((result) => overallFigures(closed, result, 0.5)[0].value)).toEqual([20, undefined]);
});

const counts = { count: 10, failed: 1, timed: 9, responseTime: { p50: 2, p95: 3 } };
const request = { load: 'web', name: 'GET', ...counts };

test('requests and steps have a median, a tail and a share of failures', () => {
  const subjects = ['check', 'iteration', 'connection', 'request'].map((kind) => ({
    kind,
    load: 'web',
    name: 'x',
    periods: kind === 'connection' ? [] : [{ succeeded: 3, failures: [{ count: 1 }] }],
  }));
  const result = makeResult({
    requests: [{ count: 50, failed: 1 }, { ...request, load: undefined }, request],
    flows: ['step', 'iteration'].map((kind) => ({ ...request, kind, name: 'pay' })),
    subjects,
  });
  const [route, step] = [
    { topic: 'route', name: 'web: GET', route: { load: 'web', name: 'GET' } },
    { topic: 'step', name: 'web: step pay' },
  ];
  const label = (about, figure) => ({ load: 'web', part: about.name.slice(5), figure, ...(about === step && { isTotal: true }) });
  expect(requestTimes(result)).toEqual(
    [route, step].flatMap((about) => [
      {
        name: `${about.name} p50`,
        label: label(about, 'p50'),
        about: { ...about, figure: 'p50' },
        rule: MEDIAN,
        value: 2,
        samples: { count: 9, needed: 5, pooling: { aggregation: { kind: 'med' }, minCount: 1, read: expect.any(Function) } },
      },
      { name: `${about.name} p95`, label: label(about, 'p95'), about: { ...about, figure: 'p95' }, rule: TAIL, value: 3 },
    ]),
  );
  expect(failureShares(result).map(({ name, value, about }) => [name, value, about])).toEqual([
    ['failures', 2, undefined],
    ['web: GET failures', 10, { ...route, figure: 'failures' }],
    ['web: step pay failures', 10, { ...step, figure: 'failures' }],
    ['web: check x failures', 25, undefined],
    ['web: iteration x failures', 25, undefined],
    ['web: connection x failures', undefined, undefined],
  ]);
});

test.for([{ name: 'GET /a', isFixed: true }, { name: 'GET' }])(
  'a single request has no total, and gets the route %j',
  (route) => {
    const routes = [
      { ...route, load: 'admin' },
      { load: 'web', name: 'POST' },
      { ...route, load: 'web' },
    ];
    expect(failureShares(makeResult({ requests: [counts, request], routes, subjects: undefined }))).toMatchObject([
      { about: { route: routes[2] }, rule: { floor: 0.1, leap: { change: Math.log(50) } } },
    ]);
  },
);

test.for([
  ['ms', 10, 2, { loads: [{ ended: 5 }], requests: [{ count: 15 }] }, 0.6],
  ['ms', 10, 2, { loads: [{ ended: 5 }], requests: [{ count: 1 }] }, 0.2],
  ['ms', 10, 2, { loads: [{ ended: 5 }], requests: [] }, 0.2],
  ['ms', 10, 2, {}, 0.2],
  ['ms', 0, 2, {}],
  ['bytes', 10, 2, {}],
  ['per second', 100, 2, {}, 0.05],
  ['per second', 100, 0, {}],
  ['per second', undefined, 2, {}],
])('the ignored share of a figure in %s of %s, for %i ms in each request (%#)', ([unit, value, ms, result, share]) => {
  expect(allowDurationOverall({ rule: { unit }, value }, ms, closed, { result }).ignoredShare).toBe(share);
  expect(allowDuration({ rule: { unit }, value }, 0).ignoredShare).toBeUndefined();
});
