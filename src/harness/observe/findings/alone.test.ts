import { expect, test } from 'vitest';
import { makeRequests, requestAt } from '../calls/testing/builders.ts';
import { aloneTimes, findWaitingRoute, isSlowWhenTimed } from './alone.ts';

test('the time alone is the median of single requests, or else the fastest success', () => {
  const requests = [
    requestAt(0, 1),
    requestAt(0, 7, { name: 'b' }),
    requestAt(0, 9, { name: 'b' }),
    requestAt(0, 1, { name: 'c', outcome: 'failed' }),
  ];
  expect(requests.map(aloneTimes({ load: { requests }, byRoute: [[], [10, 20, 90].map((ms) => requestAt(0, ms))] }))).toEqual([
    20, 7, 7, 0,
  ]);
});

/** Each route has its time alone and under load, and makes a call of its own name. */
function resultOf(times) {
  const routes = Object.entries(times).map(([name, [durationMs, p50]]) => ({
    load: 'web',
    name,
    p50,
    example: { durationMs },
    byName: [{ name }, { name: 'shared' }],
  }));
  return { calls: { routes }, requests: routes, survey: { routes: [{ load: 'web', name: 'a' }] } };
}
const TWO = { a: [100, 210], b: [10, 150] };

test.for([
  [{ a: [10, 40] }, 'web', undefined, 'a'],
  [{ a: [10, 39] }, 'web'],
  [{ a: [100, 199] }, 'web'],
  [TWO, '', undefined, 'b'],
  [{ a: [10, 150], b: [100, 250] }, '', undefined, 'b'],
  [TWO, 'other'],
  [TWO, 'web', 'a', 'a'],
])('the waiting route of %j in the load "%s" (%#)', ([times, load, call, name]) => {
  expect(findWaitingRoute(resultOf(times), load, call)?.name).toBe(name);
});

test('the time under load is shown from when a request was due, also under the name of its method', () => {
  const requests = [
    { load: 'other', name: 'GET /a' },
    { load: 'web', name: 'POST' },
    { load: 'web', name: 'GET', p50: 50, responseTime: { p50: 70 } },
  ];
  expect(findWaitingRoute({ ...resultOf({ 'GET /a': [10] }), requests }, '')).toMatchObject({ aloneMs: 10, loadedMs: 70 });
});

test.for([
  [0, 10, { mean: 25 }, true],
  [0, 10, { mean: 24, p99: 99 }, false],
  [30, 10, { mean: 99, p99: 24 }, false],
  [0, 99, { mean: 65 }, true],
  [0, 10, { name: 'other' }, true],
])('a cause of 50 in 100 ms needs 15 ms in the timed pass (%#)', ([minMs, ms, figures, expected]) => {
  expect(
    isSlowWhenTimed(
      { requests: [{ load: 'web', name: 'GET /a', ...figures }] },
      { meanMs: 100, links: { minMs, sent: makeRequests(2), aloneMs: () => ms } },
      50,
    ),
  ).toBe(expected);
});
