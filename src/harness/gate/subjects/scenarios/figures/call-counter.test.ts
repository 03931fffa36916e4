import { expect, test } from 'vitest';
import type { ReceivedSpan } from '../../../../observe/traces/received-span.ts';
import { CallCounter } from './call-counter.ts';

const span = (spanId: string, parentSpanId: string | undefined, kind: string, attributes = {}, service = 'api') =>
  ({ traceId: 't', spanId, parentSpanId, kind, attributes, service, name: 'x', scope: 'sdk', resource: {} }) as ReceivedSpan;
const SELECT = { 'db.system': 'postgresql', 'db.statement': 'SELECT 1' };
const route = (path: string) => ({ 'http.request.method': 'GET', 'http.route': path });

test('statements and calls count for the nearest request, also if its span comes with a later batch', () => {
  const counter = new CallCounter();
  counter.add([span('q1', 'handler', 'client', SELECT), span('q2', 'cart', 'client', SELECT)]);
  expect(counter.take()).toEqual([]);
  counter.add([
    span('cart', undefined, 'server', route('/cart')),
    span('handler', 'cart', 'internal'),
    span('call', 'handler', 'client', { 'http.request.method': 'GET', 'url.full': 'http://stock/items' }),
    span('items', 'call', 'server', route('/items'), 'stock'),
    span('q3', 'items', 'client', SELECT, 'stock'),
    span('job', undefined, 'client', SELECT),
    span('cycle', 'cycle', 'client', SELECT),
  ]);
  expect(counter.take()).toEqual([
    { service: 'api', route: 'GET /cart', statements: 2, calls: 1 },
    { service: 'stock', route: 'GET /items', statements: 1, calls: 0 },
  ]);
  expect(counter.take()).toEqual([]);
});
