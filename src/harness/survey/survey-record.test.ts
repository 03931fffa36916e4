import { expect, test } from 'vitest';
import {
  between,
  callAt,
  HTTP_CALL,
  makeCalls,
  makeRequests,
  mapOf,
  range,
  requestAt,
  TO_DB,
} from '../observe/calls/testing/builders.ts';
import { recordRoutes } from './survey-record.ts';
import { makeReading } from './testing/fakes.ts';
import { makeFrame } from './testing/profiled-request.ts';

const record = (single, more, ofLoad) => recordRoutes(makeReading(single, more), ofLoad)[0];
const failed = (count, more) => makeRequests(count, { outcome: 'failed', status: 500, ...more });
const figuresOf = (request, more) => record(makeRequests(3, request), more).route.figures;
const unreadOf = (more) => mapOf({ 'api -> db': { roundTrips: 2, bytes: 50, growsPool: false, ...more } });
const ROUTE = { load: 'web', name: 'GET /a' };
const NEVER_SENT = 'the survey never sent it, although the load did';

test('a route without calls has no optional field', () => {
  const figures = { timeMs: range(100), statements: range(0), rows: range(0), calls: range(0), repeats: 0, links: [] };
  expect(record(makeRequests(3))).toStrictEqual({
    key: 'web\nGET /a',
    route: { ...ROUTE, sent: 3, failed: 0, figures },
    needsMore: false,
  });
});

test('the figures count statements and calls apart, and control only in the bytes', () => {
  const others = [
    ...makeCalls(4, { name: 'BEGIN', role: 'control' }),
    callAt(0, 1, HTTP_CALL),
    callAt(0, 1, { from: 'bank', forwardedTo: ['replica'] }),
  ];
  const single = [1, 2, 3].map((count) =>
    requestAt(0, 10 * count, {
      calls: [...makeCalls(count, { rows: 5 }), ...others],
      responseBytes: 100 * count,
      cpuMs: mapOf({ api: 10 * count, db: 1, replica: 2, worker: 90 }),
      isEmptyList: true,
    }),
  );
  const links = [TO_DB, { from: 'api', to: 'bank' }, { from: 'worker', to: 'db' }];
  expect(record(single, { links }).route).toStrictEqual({
    ...ROUTE,
    sent: 3,
    failed: 0,
    emptyList: true,
    figures: {
      timeMs: range(10, 20, 30),
      cpuMs: { api: 20, db: 1, replica: 2 },
      responseBytes: range(100, 200, 300),
      statements: range(2, 3, 4),
      rows: range(5, 10, 15),
      calls: range(1),
      repeats: 2,
      links: [
        { ...links[0], calls: range(1, 2, 3), bytes: range(150, 180, 210) },
        { ...links[1], calls: range(1), bytes: range(30) },
      ],
      computing: [{ service: 'api', cpuMs: 20, minCpuMs: 10 }],
    },
  });
});

test.for([
  ['it was sent only in the warm-up', [], { warmUp: makeRequests(1) }, false],
  ['it was sent only once in 3 rounds', makeRequests(1), {}, true],
  ['it was sent only twice in 3 rounds', makeRequests(2), {}, true],
  ['too few iterations send it', makeRequests(2), { unpaced: {} }, true],
  ['2 of 2 requests failed', [], { sent: failed(2) }, true],
  ['3 of 3 requests failed', [], { sent: failed(3) }, false],
  ['1 of 3 requests failed', makeRequests(2), { sent: [...makeRequests(2), ...failed(1)] }, true],
  ['its requests overlapped with others', makeRequests(2), { sent: [...makeRequests(3), ...failed(1)] }, true],
  ['the system made more calls than the survey can record', [], { sent: makeRequests(3), isTruncated: true, unpaced: {} }, false],
  ['some calls were not seen, because of TLS', makeRequests(3), { gaps: [{ reason: 'of TLS' }] }, false],
  ['it was measured without pay:443, which is outside the run', makeRequests(3, { outside: ['pay:443'] }), {}, false],
  ['it needs pay:443, which is outside the run', makeRequests(1, { outside: ['pay:443'] }), {}, false],
  [
    'it needs sso:443, which is outside the run',
    makeRequests(3),
    { sent: [...makeRequests(3), ...failed(1, { outside: ['sso:443'] })] },
    false,
  ],
  [
    'some traffic from api to db cannot be read, and may be that of a heartbeat or a timer',
    makeRequests(3, { unread: unreadOf({ doubtful: { roundTrips: 1, bytes: 1 } }) }),
    { links: [{ from: 'api', to: 'bank' }, TO_DB] },
    true,
  ],
])('a route is open because %s', ([open, single, more, needsMore]) => {
  expect(record(single, more)).toMatchObject({ route: { open }, needsMore });
});

test('a route that only the load has sent is awaited', () => {
  const route = { ...ROUTE, sent: 0, failed: 0, open: NEVER_SENT };
  expect(record([], {}, makeRequests(1))).toStrictEqual({ key: 'web\nGET /a', route, needsMore: true });
});

test.for([
  [3, undefined],
  [4, ['pay:443']],
])('a server that %i requests tried, and three did not, is needed: %j', ([count, outside]) => {
  expect(record(makeRequests(3), { warmUp: makeRequests(count, { outside: ['pay:443'] }) }).route.outside).toEqual(outside);
});

test('one list with items shows that a route has data', () => {
  expect(record([...makeRequests(2, { isEmptyList: true }), requestAt(0)]).route).not.toHaveProperty('emptyList');
});

test.for([
  [400, 'CHECK', '400'],
  [399, 'CHECK', 'CHECK'],
  [undefined, 'timeout', 'timeout'],
  [302, undefined, '302'],
])('the last failure has the status %s and the code %s', ([status, code, failure]) => {
  expect(record([], { sent: [...failed(2), ...failed(1, { status, code })] }).route.failure).toBe(failure);
});

const NOT_EXACT = 'is not exact. The cause may be a cache, changing data, or a timer or a job of api';
test.for([
  [[1, 2, 2, 3], 'rose from 1 to 3 per request, probably because the load adds data'],
  [[1, 1, 1, 2], NOT_EXACT],
  [[1, 2, 3, 2], NOT_EXACT],
] as const)('the doubtful counts %j', ([counts, text]) => {
  const single = counts.map((count) =>
    requestAt(0, 9, { calls: makeCalls(1, { name: 'SELECT b' }), doubtful: makeCalls(count) }),
  );
  expect(record(single).route.open).toBe(`its count of \`SELECT a\` ${text}`);
});

test.for([
  [{ hasLinks: false }, {}, ['statements', 'rows', 'calls']],
  [{ hasStatements: false }, {}, ['statements', 'rows']],
  [{ hasStatements: true }, {}, undefined],
  [{}, { unread: unreadOf(), calls: makeCalls(1) }, ['calls']],
  [
    { links: [TO_DB, HTTP_CALL].map(({ to }) => ({ from: 'api', to })) },
    { unread: unreadOf(), calls: makeCalls(1, HTTP_CALL) },
    ['statements', 'rows'],
  ],
])('a count of 0 that nobody has measured is marked (%#)', ([reading, request, notSeen]) => {
  expect(figuresOf(request, reading).notSeen).toEqual(notSeen);
});

test('a PING adds a link only if it is certainly of the request', () => {
  const ping = makeCalls(1, { role: 'control' });
  expect(
    [{ calls: ping }, { doubtful: ping }, { doubtful: [...ping, callAt(0)] }].map((each) => figuresOf(each).links.length),
  ).toEqual([1, 0, 1]);
});

test.for([
  [2, 2],
  [1, 9],
])('the handshakes of a growing pool are left out if three other requests remain (%#)', ([count, max]) => {
  const single = [
    requestAt(0),
    ...makeRequests(count, { unread: unreadOf() }),
    ...makeRequests(1, { unread: unreadOf({ roundTrips: 9, growsPool: true }) }),
  ];
  expect(record(single).route.figures.links).toEqual([{ ...TO_DB, calls: range(0, 2, max), bytes: range(0, 50), unread: true }]);
});

test('any service may compute for a request whose service is unknown', () => {
  expect(figuresOf({ service: undefined, cpuMs: mapOf({ worker: 30 }) }).computing).toEqual([
    { service: 'worker', cpuMs: 30, minCpuMs: 30 },
  ]);
});

test('a call has its line and the line of its caller', () => {
  const profiles = mapOf({
    api: {
      samples: [],
      waits: [{ ...between(0, 50), stack: [makeFrame('handle', 3), makeFrame('list'), { name: 'query', library: 'pg' }] }],
    },
  });
  expect(figuresOf({ calls: [callAt(0, 50)], profiles }).callSites).toMatchObject([
    { ...TO_DB, name: 'SELECT a', place: { name: 'list', line: 7 }, caller: { name: 'handle', line: 3 } },
  ]);
});

test.for([
  ['sqlite', 20],
  ['postgresql', 90],
] as const)('of 90 ms of CPU time beside a statement of 70 ms in %s, the code computes for %d ms', ([protocol, cpuMs]) => {
  const figures = figuresOf({ cpuMs: mapOf({ api: 90 }), calls: [callAt(0, 70, { protocol })] });
  expect(figures).toMatchObject({ cpuMs: { api: 90 }, computing: [{ cpuMs }] });
});

test.for([
  [{ isCounted: true }, ['calls']],
  [{ isCounted: true, whyUnseen: 'another driver' }, ['statements', 'rows', 'calls']],
])('without links, no statement is a count only if agents see all of SQLite: %o', ([sqlite, notSeen]) => {
  expect(figuresOf({}, { hasLinks: false, hasStatements: true, sqlite }).notSeen).toEqual(notSeen);
});
