import { expect, test } from 'vitest';
import { matchesRoute } from '../faults/call-rules.ts';
import { describeRoute, findIdempotencyKey, isWrite } from './request-traits.ts';
import type { RequestHead } from '../protocols/http-labels.ts';

type Header = readonly [name: string, value: string];

function head(line: string, ...headers: Header[]): RequestHead {
  const [method = '', target = ''] = line.split(' ');
  return { protocol: 'http1', method, target, headers: headers.map(([name, value]) => ({ name, value })) };
}

test.each([
  ['GET /v1/orders/17/items?token=abc', 'GET /v1/orders/{id}/items'],
  ['POST /oauth2/token', 'POST /oauth2/token'],
  ['POST /services/T0001/B0002/AbCdEfGhIjKlMnOpQrStUvWx', 'POST /services/{id}/{id}/{id}'],
  ['GET http://user:secret@pay/users/ann@example.com', 'GET /users/{id}'],
])('the route of %s is %s', (line, route) => expect(describeRoute(head(line))).toBe(route));

test.each([
  ['POST', true],
  ['GET', false],
  ['/orders/*', true],
  ['/orders', false],
  ['POST /orders/{id}/pay.json', true],
  ['/{id}/pay.json', false],
  ['/orders/7/pay(json', false],
])('the route %s selects POST /orders/7/pay.json: %s', (route, isSelected) =>
  expect(matchesRoute(route, 'POST', '/orders/7/pay.json')).toBe(isSelected),
);

test.each([
  ['POST /charges', '', true],
  ['PATCH /orders/1', '', true],
  ['POST /checkout', '', true],
  ['POST /check-out', '', true],
  ['POST /shop.Users/GetOrCreateUser', '', true],
  ['POST /graphql', '{"query":"mutation { pay }"}', true],
  ['POST /graphql', '{"query":"{ orders { id } }"}', false],
  ['PUT /orders/1', '', false],
  ['POST /products/_search', '', false],
  ['POST /v1/books:batchGet', '', false],
  ['POST /shop.Stock/GetLevel', '', false],
])('%s %s is a write: %s', (line, body, expected) => expect(isWrite(head(line), body)).toBe(expected));

test('an idempotency key is found in a header, the query or the body', () => {
  expect(findIdempotencyKey(head('POST /', ['x-request-id', 'a'], ['idempotency-key', 'b']), '')).toBe('b');
  expect(findIdempotencyKey(head('POST /', ['paypal-request-id', 'a']), '')).toBe('a');
  expect(findIdempotencyKey(head('POST /?ClientToken=c'), '')).toContain('=c');
  expect(findIdempotencyKey(head('POST /', ['x-request-id', 'a']), '{"idempotencyKey": "d"}')).toContain('"d"');
  expect(findIdempotencyKey(head('POST /', ['traceparent', 'a']), '{"orderId":7}')).toBeUndefined();
});
