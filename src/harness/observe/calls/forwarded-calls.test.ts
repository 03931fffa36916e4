import { expect, test } from 'vitest';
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
