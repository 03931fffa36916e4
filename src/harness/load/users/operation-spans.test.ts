import { expect, test } from 'vitest';
import { operationSpans, type OperationSurroundings, type TracedOperation } from './operation-spans.ts';
import { grpc } from '../../workloads/grpc/grpc.ts';
import { http } from '../../workloads/http/http.ts';
import { requestSpanIdOf, rootSpanIdOf } from './operation-ids.ts';

const TRACE = '0123456789abcdef00112233445566ff';
const STARTED_MS = 1_797_000_000_000;

const surroundings: OperationSurroundings = {
  run: '20261222T120000Z-abc',
  scenario: 'checkout',
  startedWallMs: STARTED_MS,
  phase: 'fault',
  faults: [],
};

const operation: TracedOperation = {
  load: 'orders',
  operation: 'write',
  outcome: 'ok',
  code: undefined,
  scheduledMs: 1_000,
  sentMs: 1_004,
  atMs: 1_100,
};

test('an operation is a span from its scheduled instant on, and says where it belongs', () => {
  const [root, ...more] = operationSpans(TRACE, operation, surroundings);
  expect(more).toEqual([]);
  expect(root).toMatchObject({ name: 'write orders', traceId: TRACE, spanId: rootSpanIdOf(TRACE), parentSpanId: undefined });
  expect(root?.attributes).toEqual({
    'windtunnel.run': '20261222T120000Z-abc',
    'windtunnel.late_ms': 4,
    'windtunnel.scenario': 'checkout',
    'windtunnel.load': 'orders',
    'windtunnel.operation': 'write',
    'windtunnel.phase': 'fault',
    'windtunnel.outcome': 'ok',
  });
  expect([root?.startMs, root?.endMs].map((ms = 0) => Math.round(ms - STARTED_MS))).toEqual([1_000, 1_100]);
});

test('a condition that does not hold is an answer, and any other refusal an error', () => {
  expect(operationSpans(TRACE, { ...operation, code: 'cas-mismatch' }, surroundings)[0]?.error).toBeUndefined();
  expect(operationSpans(TRACE, { ...operation, outcome: 'fail', code: 'no-leader' }, surroundings)[0]?.error).toBe('no-leader');
});

test('it names the faults that it met, and has those that began or ended meanwhile as events', () => {
  const faults = [
    { kind: 'pause', target: 'n1', startMs: 0, endMs: 1_000 },
    { kind: 'crash', target: 'leader', startMs: 500, endMs: 1_050 },
    { kind: 'partition', target: 'n2', startMs: 1_020 },
    { kind: 'latency', target: 'n3', startMs: 1_100 },
  ];
  const [root] = operationSpans(TRACE, operation, { ...surroundings, faults });
  expect(root?.attributes['windtunnel.fault']).toBe('crash leader, partition n2');
  expect(root?.events).toEqual([
    { name: 'fault ends', timeMs: STARTED_MS + 1_050, attributes: { 'windtunnel.fault': 'crash leader' } },
    { name: 'fault begins', timeMs: STARTED_MS + 1_020, attributes: { 'windtunnel.fault': 'partition n2' } },
  ]);
});

test('think time is no latency, but what was done before it is a part of the trace', () => {
  const [root] = operationSpans(TRACE, { ...operation, pausedMs: 300 }, surroundings);
  expect(Math.round((root?.startMs ?? 0) - STARTED_MS)).toBe(700);
  expect(root?.attributes['windtunnel.paused_ms']).toBe(300);
});

test('an operation that is one HTTP request has it below, with the wait for a connection', () => {
  const line = { method: 'GET', url: 'https://shop.example/cart?user=7' } as const;
  const exchange = { waitMs: 3, line, status: 503, resent: 1, loopMs: 0.5 };
  const failed: TracedOperation = { ...operation, operation: 'GET', outcome: 'info', code: 'HTTP_503', exchange };
  const [root, request, wait] = operationSpans(TRACE, failed, { ...surroundings, requestSpan: http.requestSpan });
  expect(root).toMatchObject({ name: 'GET orders', error: 'HTTP_503' });
  expect(request).toMatchObject({
    name: 'GET',
    kind: 'client',
    spanId: requestSpanIdOf(TRACE),
    parentSpanId: root?.spanId,
    error: 'HTTP_503',
    attributes: {
      'http.request.method': 'GET',
      'url.full': 'https://shop.example/cart?user=7',
      'server.address': 'shop.example',
      'server.port': 443,
      'http.response.status_code': 503,
      'http.request.resend_count': 1,
      'error.type': 'HTTP_503',
    },
  });
  expect(wait).toMatchObject({ name: 'pool.acquire', parentSpanId: request?.spanId });
  const at = (ms = 0) => Math.round(ms - STARTED_MS);
  expect([request, wait].map((span) => [at(span?.startMs), at(span?.endMs)])).toEqual([
    [1_001, 1_100],
    [1_001, 1_004],
  ]);
});

test('one that is a gRPC call has that; one that was given up has a request of which nothing is known', () => {
  const line = { method: 'shop.Cart/Add', url: '[::1]:7401' } as const;
  const of = (exchange: TracedOperation['exchange'], outcome: TracedOperation['outcome'] = 'ok') =>
    operationSpans(TRACE, { ...operation, exchange, outcome }, { ...surroundings, requestSpan: grpc.requestSpan })[1];
  expect(of({ line })).toMatchObject({
    name: 'shop.Cart/Add',
    attributes: {
      'rpc.system.name': 'grpc',
      'rpc.method': 'shop.Cart/Add',
      'rpc.status_code': 'OK',
      'server.address': '::1',
      'server.port': 7_401,
    },
  });
  expect(of(undefined, 'info')).toMatchObject({ spanId: requestSpanIdOf(TRACE), name: 'request' });
  // It was never sent.
  expect(of(undefined, 'fail')).toBeUndefined();
});
