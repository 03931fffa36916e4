import { expect, test } from 'vitest';
import { OWN_SCOPE } from '../../../telemetry/readable-span.ts';
import { asQuery, spanAt } from '../findings/testing/evidence.ts';
import { LINK_SCOPE } from '../traces/received-span.ts';
import { LinkSpans } from './link-spans.ts';
import { callAt, HTTP_CALL, requestAt } from './testing/builders.ts';

const BYTES = { 'windtunnel.response_bytes': 20 };

test.for([
  [{ kind: 'connect' }, {}, {}],
  [
    { rows: 0, error: '40001', isPipelined: true },
    { statement: 'SELECT a', error: '40001' },
    {
      ...BYTES,
      'db.system.name': 'postgresql',
      'db.query.text': 'SELECT a',
      'db.response.returned_rows': 0,
      'error.type': '40001',
      'windtunnel.pipelined': true,
    },
  ],
  [HTTP_CALL, {}, { ...BYTES, 'http.request.method': 'GET', 'url.template': '/rates' }],
  [{ kind: 'call', protocol: 'grpc', name: 'Bank/Pay' }, {}, { ...BYTES, 'rpc.system.name': 'grpc', 'rpc.method': 'Bank/Pay' }],
])('the span of a call with %j', ([more, fields, attributes]) => {
  const call = callAt(1, 2, { member: 'api-1', ...more });
  expect(new LinkSpans(1_000).spanOf(call, { traceId: 't', spanId: 'p' })).toStrictEqual({
    traceId: 't',
    spanId: expect.any(String),
    parentSpanId: 'p',
    name: call.name,
    kind: 'client',
    startMs: 1_001,
    endMs: 1_002,
    service: 'api',
    instance: 'api-1',
    resource: { 'service.name': 'api', 'service.instance.id': 'api-1' },
    scope: LINK_SCOPE,
    ...fields,
    attributes: { 'windtunnel.seen_on': 'link', 'server.address': call.to, ...attributes },
  });
});

test('the calls of a called service lie below the call to it', () => {
  const calls = [
    callAt(20, 30, { from: 'bank' }),
    callAt(10, 50, HTTP_CALL),
    callAt(21, 22, { from: 'db' }),
    callAt(60, 70, { from: 'bank' }),
  ];
  const trace = new LinkSpans(1_000).traceOf(requestAt(5, 100, { calls }));
  expect(trace[0]).toMatchObject({ startMs: 1_005, endMs: 1_100, resource: { 'service.name': 'windtunnel' } });
  expect(trace.map(({ parentSpanId }) => trace.findIndex(({ spanId }) => spanId === parentSpanId))).toEqual([-1, 0, 1, 0, 0]);
});

const span = (spanId, fromMs, toMs, more) => spanAt(1_000 + fromMs, 1_000 + toMs, { spanId, ...more });
const sent = (id, fromMs, toMs) => span(id, fromMs, toMs, { kind: 'client', scope: OWN_SCOPE, service: 'windtunnel' });
const query = callAt(20, 30);
const connect = { ...query, kind: 'connect' };
const complete = (spans, single, calls) =>
  new LinkSpans(1_000).complete([sent('request', 0, 100), ...spans], single, calls).map(({ parentSpanId }) => parentSpanId);

test.for([
  ['a later request', [sent('second', 200, 300)], query, ['request']],
  ['two possible requests', [sent('second', 0, 100)], query, []],
  ['a named parent', [sent('second', 0, 100)], { ...query, parentSpanId: 'second' }, ['second']],
  ['a server span', [span('server', 1, 99, { kind: 'server' }), span('client', 5, 90, { kind: 'client' })], query, ['server']],
  ['an inner span', [span('inner', 5, 90), span('server', 1, 99, { kind: 'server' }), span('later', 50, 60)], query, ['inner']],
  ['its own statements', [span('inner', 5, 90), span('sql', 70, 80, asQuery())], query, []],
  ['the statement under another name', [span('sql', 19, 31, { ...asQuery(), service: 'shop' })], query, []],
  ['statements of another service', [span('sql', 70, 80, { ...asQuery(), service: 'shop' })], query, ['request']],
  ['a span of the pool', [span('pool', 70, 80, { name: 'pool.acquire' })], connect, []],
  ['a span of the client', [span('client', 70, 80, { kind: 'client' })], connect, []],
  ['no span of the connection', [span('sql', 70, 80, asQuery())], connect, ['request']],
])('the parent of a call in a trace with %s', ([, spans, call, parents]) => expect(complete(spans, [], [call])).toEqual(parents));

test.for([
  [50, 50, 1],
  [0, 49, 0],
  [51, 99, 0],
])('a single request from %i to %i ms gives the trace %i calls', ([fromMs, toMs, count]) => {
  expect(complete([], [requestAt(fromMs, toMs, { calls: [query] })], [])).toHaveLength(count);
});

test('a service with spans keeps its calls below them', () => {
  expect(
    complete(
      [span('bank', 9, 50, { service: 'bank' }), span('api', 0, 99)],
      [],
      [callAt(10, 50, HTTP_CALL), { ...query, from: 'bank' }],
    ),
  ).toEqual(['api', 'bank']);
});
