import { expect, test } from 'vitest';
import { callAt, makeCalls, makeRequests, mapOf, repeat, requestAt, TO_DB } from '../../observe/calls/testing/builders.ts';
import { makeReading } from '../testing/fakes.ts';
import { findCostlyValue, listUnevenRoutes, selectCostly } from './costly-requests.ts';
import { findLargestRise, reduceReading } from './size-reading.ts';

test('a route is reduced to its lowest CPU times and its median calls', () => {
  const single = [1, 2, 2].map((count, at) =>
    requestAt(0, 100, {
      calls: [...repeat(count, () => callAt(0, 3, { rows: 5 })), callAt(0, 1, { name: 'BEGIN', role: 'control' })],
      responseBytes: 70,
      cpuMs: mapOf({ api: 30 + at, db: 50 }),
      idleCores: at === 0 ? undefined : mapOf({ api: 0.2, db: 0.21 }),
    }),
  );
  const reduced = reduceReading(makeReading(single, { warmUp: makeRequests(1, { name: 'POST /login' }) }));
  expect(reduced.get('web\nGET /a')).toEqual({
    route: expect.objectContaining({ sent: 3 }),
    cpuMs: mapOf({ api: 10 }),
    wholeCpuMs: mapOf({ api: 30 }),
    calls: mapOf({ 'api\ndb\nSELECT a': { ...TO_DB, name: 'SELECT a', queries: 2, rows: 10, time: 6 } }),
    samples: { queries: [1, 2, 2], rows: [5, 10, 10], 'response bytes': [70, 70, 70] },
  });
  expect(reduced.get('web\nPOST /login').samples).toEqual({ queries: [], rows: [], 'response bytes': [] });
});

test.for([
  [{ figures: 2 }, { figures: 7 }, 5],
  [{ figures: 7 }, { figures: 2 }, 0],
  [{}, { failed: 1 }, 0],
  [{ figures: 2 }, { failed: 1 }, Infinity],
  [{ figures: 2 }, { failed: 0 }, 0],
  [{ figures: 2 }, undefined, 0],
])('the rise from %j to %j is %d', ([first, last, rise]) => {
  expect(
    findLargestRise(
      [first, first, last].map((route) => mapOf(route ? { a: { route } } : {})),
      Number,
    ),
  ).toBe(rise);
});

test.for([
  ['queries', { calls: makeCalls(30) }],
  ['rows', { calls: makeCalls(1, { rows: 5_000 }) }],
  ['round trips', { unread: mapOf({ db: { roundTrips: 30 } }) }],
])('one request with far more %s makes a route uneven, and two are selected', ([, more]) => {
  const usual = makeRequests(3, { calls: makeCalls(1) });
  const costly = makeRequests(2, more);
  expect([selectCostly([...usual, ...costly]), selectCostly([...usual, costly[0]]).length]).toEqual([costly, 4]);
  expect([usual, [...usual, costly[0]]].map((single) => listUnevenRoutes({ single }))).toEqual([[], ['web\nGET /a']]);
});

test('the value of costly requests needs two of them', () => {
  expect(
    [
      [1, 1, 1, 9],
      [1, 1, 1, 9, 9],
    ].map((values) => findCostlyValue('queries', values)),
  ).toEqual([undefined, 9]);
});
