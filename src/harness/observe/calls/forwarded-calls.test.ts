import { expect, test } from 'vitest';
import { MadeTraffic } from '../findings/testing/made-traffic.ts';
import { withoutForwarded } from './forwarded-calls.ts';

const call = (from: string, to: string, name = 'TABLE t', protocol = 'postgresql', kind = 'statement') => ({
  from,
  to,
  name,
  protocol,
  kind,
});

test('a statement counts once, however many proxies it passes', () => {
  const path = [call('api', 'haproxy'), call('haproxy', 'pgbouncer'), call('pgbouncer', 'db')];
  const counted = { ...call('api', 'haproxy'), forwardedTo: ['pgbouncer', 'db'] };
  expect(withoutForwarded([...path, ...path])).toEqual([counted, counted]);
});

test.each([
  ["a database's own statement", [call('api', 'db'), call('db', 'archive', 'TABLE old')]],
  ['another protocol', [call('api', 'db'), call('db', 'legacy', 'TABLE t', 'mysql')]],
  ['two services with one statement', [call('api', 'db'), call('orders', 'db')]],
  ['a request that a gateway passes on', [call('a', 'b', 'GET /', 'http', 'call'), call('b', 'c', 'GET /', 'http', 'call')]],
  ['two databases that ask each other', [call('a', 'b'), call('b', 'a')]],
])('%s stays', (_, calls) => expect(withoutForwarded(calls)).toEqual(calls));

function sendThroughProxy(intervalMs: number): MadeTraffic {
  const text = `SELECT ${'orders.some_column, '.repeat(20)}id FROM orders WHERE note LIKE ?`;
  return new MadeTraffic().requests('GET /orders', intervalMs, (work) =>
    work.call(text, 300, { to: 'pgbouncer' }).own(-299.5).call(text, 299, { from: 'pgbouncer' }).own(1),
  );
}

test('a route has one query through PgBouncer, and both links have it in their totals', () => {
  const { result } = sendThroughProxy(500).analyse();
  expect(result?.routes).toMatchObject([{ calls: { min: 1, max: 1 }, byName: [{ to: 'pgbouncer', forwardedTo: ['db'] }] }]);
  expect(result?.byName.map(({ to }) => to)).toEqual(['pgbouncer', 'db']);
});

test.each([500, 100])('with a request every %i ms, only the caller is blamed for a slow statement', (intervalMs) => {
  expect(
    sendThroughProxy(intervalMs)
      .diagnose()
      .diagnosis?.findings.map(({ sentence }) => sentence),
  ).toEqual([expect.stringMatching(/^`api` runs `SELECT … FROM orders WHERE note LIKE \? #\w{8}`/)]);
});
