// Where the time went in services that are not ours.

import { describe, expect, test } from 'vitest';
import { Random } from '../../../runtime/random.ts';
import { criticalPath, pathSteps } from './critical-path.ts';
import { failedPaths, sharesOfTrace } from './path-shares.ts';
import { RoundTrips } from './round-trips.ts';
import { describeSpan } from './span-names.ts';
import { ServiceTrace } from './testing/service-trace.ts';

const msOf = ({ trace }: ServiceTrace) => Object.fromEntries([...criticalPath(trace)].map(([part, us]) => [part, us / 1_000]));
const sql = (text: string) => ({ attributes: { 'db.system.name': 'postgresql', 'db.query.text': text } });
const OWN = 'api: own time in GET /';
const TIMED_OUT = { error: 'DEADLINE_EXCEEDED' };

describe('a remainder', () => {
  test('before the span of a server is a wait in front of it, and after it the answer', () => {
    const one = new ServiceTrace(100);
    const server = one.serve(90, 97);
    expect(msOf(one)).toEqual({ 'api: waiting in front': 90, [OWN]: 7, 'api: answer on its way': 3 });
    expect(pathSteps(one.trace)[0]).toMatchObject({ kind: 'queue', service: 'api', waitsFor: server });
  });

  test("is the network's only as far as that was measured", () => {
    const one = new ServiceTrace(100, { attributes: { 'windtunnel.round_trip_ms': 40 } });
    one.serve(70, 80);
    expect(msOf(one)).toEqual({ network: 40, 'api: waiting in front': 50, [OWN]: 10 });
  });

  test('of the network is the quickest handshake, at most the quickest answer, and nothing on loopback', () => {
    const trips = new RoundTrips();
    const at = (url: string) => trips.msOf('calls', { line: { method: 'GET', url } });
    trips.note('calls', { firstByteMs: 45 });
    expect(at('https://shop.example/')).toBeUndefined();
    for (const connectMs of [90, 41, 60]) trips.note('calls', { connectMs, firstByteMs: 50 });
    expect(at('https://shop.example/')).toBe(41);
    trips.note('calls', { firstByteMs: 30 });
    expect(['https://shop.example/', 'http://127.0.0.1:80/', 'localhost:50051'].map(at)).toEqual([30, undefined, undefined]);
  });

  test("is the generator's where that waited for a connection or was busy", () => {
    const one = new ServiceTrace(100, { attributes: { 'windtunnel.event_loop.busy_ms': 500 } });
    one.builder.add('pool.acquire', '1', 0, 60, one.request);
    one.serve(61, 70);
    expect(msOf(one)).toEqual({ 'generator connections': 60, 'api: waiting in front': 1, [OWN]: 9, 'generator busy': 30 });
  });

  test("in a user's function is the generator's only until it began, and think time is none", () => {
    const { builder } = new ServiceTrace(1);
    const root = builder.add('load.operation', '1', 0, 1_100, undefined, {
      attributes: { 'windtunnel.late_ms': 10, 'windtunnel.paused_ms': 1_000 },
    });
    builder.add('http.request', '1', 1_050, 1_100, root);
    expect(sharesOfTrace(builder.assemble(root))).toEqual([
      { part: 'generator wait', kind: 'generator', share: 0.1 },
      { part: 'other', share: 0.9 },
    ]);
  });

  test.each([-60_000, -30, 30, 60_000])('stays outside a service whose clock is %d ms off', (skewMs) => {
    const one = new ServiceTrace(100);
    one.add(one.serve(10 + skewMs, 100 + skewMs), 'client', 'api: q', [20 + skewMs, 90 + skewMs], sql('SELECT 1'));
    expect(msOf(one)).toEqual({ 'api: waiting in front': 10, [OWN]: 20, 'api: SELECT ?': 70 });
  });
});

describe('a part', () => {
  test('of a downstream service has its name, its caller and its calls', () => {
    const one = new ServiceTrace(100);
    const call = one.add(one.serve(0, 100), 'client', 'api: GET', [5, 95]);
    one.add(call, 'server', 'pricing: GET', [10, 95], { attributes: { 'http.method': 'GET', 'http.target': '/prices/7?a=b' } });
    expect(sharesOfTrace(one.trace)).toMatchObject([
      { part: 'pricing: own time in GET /prices/{id}', kind: 'own', share: 0.85, caller: 'api', calls: 1, callMs: 90 },
      { part: OWN, share: 0.1 },
      { part: 'pricing: waiting in front', share: 0.05, caller: 'api' },
    ]);
  });

  test('counts the calls of one statement, also those that ran side by side', () => {
    const one = new ServiceTrace(100);
    const server = one.serve(0, 100);
    for (let id = 0; id < 60; id++)
      one.add(server, 'client', 'api: pg.query', [id - (id % 3), id - (id % 3) + 3], sql(`SELECT * FROM items WHERE id = ${id}`));
    expect(sharesOfTrace(one.trace)[0]).toMatchObject({
      part: 'api: SELECT * FROM items WHERE id = ?',
      peer: 'postgresql',
      share: 0.6,
      calls: 60,
      callMs: 3,
    });
  });

  test('counts failed calls, and the pauses between them are not own time', () => {
    const one = new ServiceTrace(100);
    const server = one.serve(0, 100);
    const call = (fromMs: number, status: number) =>
      one.add(server, 'client', 'api: GET', [fromMs, fromMs + 10], {
        attributes: { 'http.method': 'GET', 'http.url': 'http://stock:81/a', 'http.status_code': status },
      });
    for (const [fromMs, status] of [
      [0, 503],
      [30, 503],
      [80, 200],
    ] as const)
      call(fromMs, status);
    expect(sharesOfTrace(one.trace)).toMatchObject([
      { part: 'api: pause before retrying GET stock/a', kind: 'retry-pause', share: 0.6 },
      { part: 'api: GET stock/a', kind: 'call', peer: 'stock:81', calls: 3, failedCalls: 2 },
      { part: OWN, share: 0.1 },
    ]);
  });

  test.each([
    ['client', 'SELECT', { 'db.system': 'mysql', 'db.statement': 'SELECT "a"' }, 'statement', 'SELECT ?'],
    ['client', 'get', { 'db.system': 'redis', 'db.statement': 'get cart:9' }, 'statement', 'GET cart:?'],
    [
      'client',
      'mongodb.find',
      { 'db.system': 'mongodb', 'db.statement': '{"a":1}', 'db.operation': 'find', 'db.mongodb.collection': 'carts' },
      'statement',
      'find carts',
    ],
    ['client', 'pg-pool.connect', { 'db.system': 'postgresql' }, 'pool', 'pg-pool.connect'],
    ['internal', 'HikariDataSource.getConnection', {}, 'pool', 'HikariDataSource.getConnection'],
    ['client', 'pg.connect', { 'db.system.name': 'postgresql' }, 'connect', 'pg.connect'],
    ['internal', 'acquireLock 12', {}, 'lock', 'acquireLock ?'],
    ['internal', 'read block', {}, 'internal', 'read block'],
    ['client', 'GET', { 'http.request.method': 'GET', 'url.full': 'http://127.0.0.1:4711/lock/5' }, 'call', 'GET /lock/{id}'],
    ['client', 'grpc', { 'rpc.service': 'shop.Cart', 'rpc.method': 'Add' }, 'call', 'shop.Cart/Add'],
    ['server', 'GET', { 'http.request.method': 'GET', 'http.route': '/a/:id', 'url.path': '/a/1' }, 'own', 'GET /a/:id'],
  ] as const)('of a %s span %s with %j is a %s', (spanKind, title, attributes, kind, name) => {
    const one = new ServiceTrace(1);
    expect(describeSpan(one.add(one.request, spanKind, `api: ${title}`, [0, 1], { attributes }))).toMatchObject({ kind, name });
  });

  test("of a framework's handler is own time, and does not hide the statements beside it", () => {
    const one = new ServiceTrace(100);
    const server = one.serve(0, 100);
    one.add(server, 'internal', 'api: middleware - auth', [0, 10], { attributes: { 'express.type': 'middleware' } });
    one.add(server, 'internal', 'api: request handler - /', [10, 100], { attributes: { 'express.type': 'request_handler' } });
    one.add(server, 'client', 'api: q', [20, 90], sql('SELECT 1'));
    expect(msOf(one)).toEqual({ 'api: middleware - auth': 10, [OWN]: 20, 'api: SELECT ?': 70 });
  });
});

describe('work that the answer did not wait for', () => {
  test.each([
    ['a consumer after the answer', 'consumer', 'mailer: send', 400, 490],
    ['a consumer during the request', 'consumer', 'mailer: send', 5, 95],
    ['a later request to another service', 'server', 'mailer: POST /', 400, 490],
    ['a call that goes on after the answer', 'client', 'api: POST', 5, 300],
    ['a step after the answer', 'internal', 'api: clean up', 120, 130],
  ] as const)('gets no blame: %s', (_, kind, title, fromMs, toMs) => {
    const one = new ServiceTrace(100);
    one.add(one.serve(0, 100), kind, title, [fromMs, toMs]);
    expect(msOf(one)).toEqual({ [OWN]: 100 });
  });

  test('is not that which outlasts only the step that began it', () => {
    const one = new ServiceTrace(100);
    one.add(one.add(one.serve(0, 100), 'internal', 'api: begin', [0, 10]), 'client', 'api: q', [10, 100], sql('SELECT 1'));
    expect(msOf(one)).toEqual({ 'api: begin': 10, 'api: SELECT ?': 90 });
  });
});

describe('a request that failed', () => {
  const pathOf = (code: string, ...all: ServiceTrace[]) =>
    failedPaths(all.map(({ trace }) => ({ load: 'calls', phase: 'baseline', keptFor: ['info'], responseMs: 100, code, trace })));

  test('by its timeout was waiting for what still ran then', () => {
    const one = new ServiceTrace(100, TIMED_OUT);
    // The server ends its span when the connection closes.
    one.add(one.serve(0, 101), 'client', 'api: pg-pool.connect', [10, 900]);
    expect(msOf(one)).toEqual({ [OWN]: 10, 'api: pg-pool.connect': 90 });
  });

  test('before its server began with it waited in front all the time', () => {
    const one = new ServiceTrace(100, TIMED_OUT);
    one.serve(400, 420);
    expect(msOf(one)).toEqual({ 'api: waiting in front': 100 });
  });

  test.each([
    [
      'TypeError: x\n    at run (/app/node_modules/pg/index.js:1:1)\n    at list (/app/orders.js:7:3)',
      'list (/app/orders.js:7:3)',
    ],
    [
      'Traceback:\n  File "/app/a.py", line 1, in outer\n  File "/app/b.py", line 2, in inner\n  File "/v/site-packages/c.py", line 3, in get',
      'inner (/app/b.py:2)',
    ],
  ])('has the exception of its innermost span, once, with the frame of the service itself', (stack, at) => {
    const failing = (id: number) => {
      const one = new ServiceTrace(100, { error: 'HTTP_500', attributes: { 'http.response.status_code': 500 } }, id);
      const attributes = { 'exception.type': 'TypeError', 'exception.message': `no order ${id}`, 'exception.stacktrace': stack };
      const server = one.serve(0, 100, { error: 'error', events: [{ name: 'exception', timeMs: 0, attributes }] });
      one.add(server, 'internal', 'api: load', [0, 80], { error: `no order ${id}` });
      return one;
    };
    const [path, ...others] = pathOf('HTTP_500', failing(1), failing(2));
    expect(others).toEqual([]);
    expect(path).toMatchObject({
      code: 'HTTP_500',
      traces: 2,
      shares: [{ part: 'api: load', share: 0.8, failedCalls: 1 }, { part: OWN }],
    });
    expect(path?.exceptions).toMatchObject([
      { service: 'api', part: 'api: load', type: 'TypeError', message: 'no order 1', at, traces: 2 },
    ]);
  });
});

describe('Server-Timing', () => {
  test.each([
    [
      'db;dur=60, cache;desc="a, b; dur=9";dur="10", miss, bad name;dur=1, x;dur=-1',
      { 'server: db': 60, 'server: cache': 10, other: 30 },
    ],
    ['db;dur=20,db;DUR=20', { 'server: db': 40, other: 60 }],
    ['total;dur=30, db;dur=20', { 'server: db': 20, 'server: rest of total': 10, 'server: outside its total': 70 }],
    ['action;dur=90, sql;dur=70', { 'server: sql': 70, 'server: action': 20, other: 10 }],
    ['origin;dur=5000', { other: 100 }],
  ])('%s', (header, parts) => {
    expect(msOf(new ServiceTrace(100, { attributes: { 'windtunnel.server_timing': header } }))).toEqual(parts);
  });

  test('gives way to spans', () => {
    const one = new ServiceTrace(100, { attributes: { 'windtunnel.server_timing': 'db;dur=60' } });
    one.serve(0, 100);
    expect(msOf(one)).toEqual({ [OWN]: 100 });
  });
});

test('the steps of any trace follow each other without a gap, from its start to its end', () => {
  const random = new Random(11);
  for (let round = 1; round <= 200; round++) {
    const one = new ServiceTrace(100, random.chance(0.3) ? TIMED_OUT : {}, round);
    const spans = [one.request];
    for (let count = 0; count < 12; count++) {
      const fromMs = random.float() * 140 - 20;
      const kind = random.pick(['server', 'client', 'internal', 'consumer', 'producer'] as const);
      const times: [number, number] = [fromMs, fromMs + random.exponential(30)];
      spans.push(
        one.add(random.pick(spans), kind, random.pick(['a: x', 'b: y']), times, random.chance(0.2) ? { error: 'no' } : {}),
      );
    }
    const steps = pathSteps(one.trace);
    expect([0, ...steps.map(({ toUs }) => toUs)], `round ${round}`).toEqual([...steps.map(({ fromUs }) => fromUs), 100_000]);
  }
});
