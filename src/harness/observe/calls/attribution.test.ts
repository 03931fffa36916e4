import { expect, test } from 'vitest';
import { attributeCalls, includeDoubtful, isInDoubt } from './attribution.ts';
import { attributeInOrder } from './calls-in-order.ts';
import { selectReached } from './reach.ts';
import { between, callAt, HTTP_CALL, makeRequests, mapOf, repeat, requestAt, ticks, TO_DB } from './testing/builders.ts';

const attribute = (requests, more, minRequests) =>
  attributeCalls({ requests, calls: [], complete: [between(-100_000, 100_000)], ...more }, minRequests).flat();
const other = (fromMs, toMs, more) => requestAt(fromMs, toMs, { name: 'GET /b', ...more });
const stepAt = (atMs, more) => ({ ...TO_DB, atMs, roundTrips: 1, bytes: 100, addedConnections: 0, ...more });

test.for([
  [
    'the same route follows at once',
    [requestAt(0), requestAt(10)],
    [
      [0, 10],
      [10, 60],
    ],
  ],
  ['requests overlap', [requestAt(0), requestAt(9)], []],
  [
    'another route follows after 40 ms',
    [other(0, 10), requestAt(50)],
    [
      [0, 50],
      [50, 100],
    ],
  ],
  ['it follows earlier', [other(0, 10), requestAt(20), requestAt(49)], [[0, 20]]],
  ['one fails', [other(0, 10, { outcome: 'failed' }), requestAt(50)], [[50, 100]]],
  ['one is abandoned', [other(0, 10, { outcome: 'abandoned' }), requestAt(900), requestAt(30_050)], [[30_050, 30_100]]],
  [
    'the record begins and ends',
    [requestAt(-100_001), requestAt(99_951), requestAt(200_000)],
    [
      [-100_001, -99_951],
      [99_951, 100_001],
    ],
  ],
])('the windows of the single requests if %s', ([, requests, windows]) => {
  expect(attribute(requests, {}, 1).map(({ window }) => [window.fromMs, window.toMs])).toEqual(windows);
});

test('a route needs three requests, whose calls are in order', () => {
  const calls = ticks(3, 0, 1_000).flatMap((ms) => ['a', 'b', 'a'].map((name, at) => callAt(ms + 1 + at, ms + 9, { name })));
  expect([attribute(makeRequests(2)), attribute(makeRequests(3), { calls }).flatMap((each) => each.calls)]).toEqual([[], calls]);
});

// Four requests take 400 ms, or 564 ms with their trailing time. Two hits are no chance below a share of 3.2%.
test.for([
  ['one request', [5], 20_000, 1],
  ['two requests', [5, 1_005], 15_000, 0],
  ['two requests in a short survey', [5, 1_005], 12_000, 2],
  ['the trailing time of two requests', [110, 1_110], 15_000, 2],
  ['the same in a longer survey', [110, 1_110], 20_000, 0],
  ['one request and one trailing time', [5, 1_110], 15_000, 2],
])('a further call in %s', ([, times, surveyMs, doubtful]) => {
  const single = attribute(makeRequests(4), { calls: times.map((ms) => callAt(ms)), complete: [between(-1, surveyMs)] });
  expect([single.flatMap((each) => each.calls).length, single.flatMap((each) => each.doubtful).length]).toEqual([
    times.length - doubtful,
    doubtful,
  ]);
});

test('a surplus that repeats proves nothing about one that came once', () => {
  const once = callAt(6, 7, { name: 'once' });
  expect(attribute(makeRequests(4), { calls: [callAt(5), once, callAt(1_005)] }).flatMap((each) => each.doubtful)).toEqual([
    once,
  ]);
});

test('a request to which a timer has added a call is left out', () => {
  const calls = [5, 6, 1_005, 2_005, 3_005, 50_000, 90_000].map((ms) => callAt(ms));
  expect(attribute(makeRequests(4), { calls }).map(({ fromMs }) => fromMs)).toEqual([1_000, 2_000, 3_000]);
});

test('the timers of two members keep their own beats', () => {
  const calls = ticks(100, 1, 50).flatMap((ms) => [callAt(ms), callAt(ms + 5, ms + 6, { member: 'api-2' })]);
  expect(attribute(makeRequests(3), { calls, complete: [between(0, 5_000)] })).toMatchObject(
    repeat(3, () => ({ calls: [], doubtful: [] })),
  );
});

const inEach = (more) => ticks(3, 0, 1_000).map((ms) => stepAt(ms, more));
const heartbeat = ticks(6, 250, 500).map((ms) => stepAt(ms, { bytes: 30 }));
test.for([
  ['steady traffic', inEach({ addedConnections: 1 }), { roundTrips: 1, bytes: 100, growsPool: true }],
  ['a further round trip', [...inEach(), stepAt(5)], { roundTrips: 1, bytes: 0, doubtful: { roundTrips: 1, bytes: 200 } }],
  [
    'a further message without a reply',
    [...inEach({ roundTrips: 0 }), stepAt(5, { bytes: 7 })],
    { roundTrips: 0, bytes: 100, doubtful: { roundTrips: 1, bytes: 7 } },
  ],
  [
    'a heartbeat',
    [...inEach({ roundTrips: 3 }), stepAt(5, { roundTrips: 0, bytes: 1 }), ...heartbeat],
    { roundTrips: 2, bytes: 71, doubtful: { roundTrips: 1, bytes: 30 } },
  ],
  [
    'nothing but a possible heartbeat',
    [...inEach(), ...heartbeat],
    { roundTrips: 0, bytes: 0, doubtful: { roundTrips: 1, bytes: 100 } },
  ],
] as const)('an unread link with %s', ([, steps, expected]) => {
  const [first] = attribute(makeRequests(3), {
    unread: steps.toSorted((a, b) => a.atMs - b.atMs),
    complete: [between(0, 3_000)],
  });
  expect(first.unread).toEqual(mapOf({ 'api -> db': { growsPool: false, ...expected } }));
});

test('all that is doubtful can be included', () => {
  const sure = { roundTrips: 2, bytes: 20, growsPool: false };
  const ping = callAt(1, 2, { role: 'control' });
  const requests = [
    requestAt(0, 9, { unread: mapOf({ a: sure, b: { ...sure, doubtful: sure } }) }),
    requestAt(0, 9, { calls: [callAt(5)], doubtful: [ping] }),
  ];
  expect(requests.map(isInDoubt)).toEqual([true, false]);
  expect(requests.map(includeDoubtful)).toEqual([
    requestAt(0, 9, { unread: mapOf({ a: sure, b: { ...sure, roundTrips: 4, bytes: 40 } }) }),
    requestAt(0, 9, { calls: [ping, callAt(5)] }),
  ]);
});

test('without pauses, a request gets all up to the next one', () => {
  const traffic = {
    requests: [requestAt(-50), requestAt(0), other(100, 110, { outcome: 'failed' }), requestAt(200)],
    calls: [callAt(90), callAt(150), callAt(290)],
    unread: [stepAt(5), stepAt(6, { addedConnections: 1 }), stepAt(205)],
    complete: [between(-90, -80), between(-70, -60), between(0, 300)],
  };
  expect(attributeInOrder(traffic)).toEqual([
    requestAt(0, 10, {
      window: between(0, 100),
      calls: [callAt(90)],
      unread: mapOf({ 'api -> db': { roundTrips: 2, bytes: 200, growsPool: true } }),
    }),
    requestAt(200, 210, {
      window: between(200, 300),
      calls: [callAt(290)],
      unread: mapOf({ 'api -> db': { roundTrips: 1, bytes: 100, growsPool: false } }),
    }),
  ]);
  expect(attributeInOrder({ ...traffic, complete: [] })).toEqual([]);
});

test('a service is reached from 1 ms before the first call to it', () => {
  const events = [
    callAt(8, 9, { from: 'bank' }),
    callAt(9, 10, { from: 'db', to: 'disk' }),
    callAt(9, 10, { from: 'bank' }),
    callAt(10, 20, HTTP_CALL),
    callAt(30, 40, HTTP_CALL),
  ];
  expect([selectReached('api', events), selectReached(undefined, events)]).toEqual([events.slice(1), events]);
});
