import { text } from 'node:stream/consumers';
import { afterAll, expect, test } from 'vitest';
import { flowOf } from '../testing/flow-of.ts';
import { httpServer } from '../testing/servers.ts';
import type { FlowReply, RequestOptions } from './inputs.ts';
import { findOperationName } from '../../result/routes/find-operation.ts';

/** Redirects to the place in a body 'to=...', or responds with the header `reply`, or else with the request's body. */
const server = await httpServer((request, response) => {
  void text(request).then((body) =>
    body.startsWith('to=')
      ? response.writeHead(303, { location: body.slice(3) }).end()
      : response.end(request.headers['reply'] ?? body),
  );
});
afterAll(() => server.close());

async function post(options: RequestOptions) {
  let reply: FlowReply | undefined;
  const { as, requests } = await flowOf(async ({ http }) => (reply = await http.post('/api', options)), {
    httpEndpoints: [server.address],
  });
  return { answer: await as(), request: requests[0], reply };
}

test.each([
  ['/home', '/home', undefined],
  ['/orders/*?back=*', '/orders/7;jsessionid=1?back=/a', undefined],
  [true, '/any', undefined],
  ['/home', undefined, 'expected a redirect to /home, but the server did not redirect'],
  ['/login', '/login?error=1', 'expected a redirect to /login, but it led to /login?error=1'],
  ['/orders/*', '/orders/7/failed', 'expected a redirect to /orders/*, but it led to /orders/7/failed'],
  ['/a.b', '/axb', 'expected a redirect to /a.b, but it led to /axb'],
] as const)('expectRedirect %s, with a redirect to %s: %s', async (expectRedirect, to, message) => {
  const { request } = await post({ expectRedirect, body: to && `to=${to}` });
  expect(request?.answer).toMatchObject(
    message === undefined ? { outcome: 'ok' } : { outcome: 'info', code: 'UNEXPECTED_REDIRECT', message },
  );
});

test.each([
  ['{"data":{},"errors":[]}', undefined],
  ['{"data":null,"errors":[{"message":"no such cart"}]}', 'no such cart'],
  ['[{"data":{}},{"errors":[{"message":"second"}]}]', 'second'],
  ['<html>', 'the response is not a JSON object'],
])('the GraphQL response %s has the error %s', async (reply, message) => {
  const options = { json: { query: 'query Cart { cart { id } }' }, headers: { reply } };
  expect((await post({ ...options, graphql: true })).request).toMatchObject({
    name: 'POST /api Cart',
    answer: message === undefined ? { outcome: 'ok' } : { code: 'GRAPHQL_ERROR', message },
  });
  expect((await post({ ...options, graphql: false })).request).toMatchObject({ answer: { outcome: 'ok' } });
});

test.each([
  [{ query: '# query Old\nfragment F on A { id } mutation Buy($id: ID) { buy }' }, 'Buy'],
  [{ query: 'query A { a } query B { b }', operationName: 'B' }, 'B'],
  [{ query: 'query ($n: Int) { first: items(n: $n) }' }, 'items'],
  [[{ query: '{ a }' }, { operationName: 'Kept', extensions: {} }], 'a+Kept'],
  [{ query: 'red mug' }, undefined],
])('the operation of %j is %s', (request, name) => {
  expect(findOperationName(request)).toBe(name);
});

test('large integers keep their digits in both directions', async () => {
  const { reply } = await post({ json: { id: 1_234_567_890_123_456_789n, small: 5, big: 1e30 } });
  expect(reply?.text()).toBe('{"id":1234567890123456789,"small":5,"big":1e+30}');
  expect(reply?.json({ bigint: true })).toEqual({ id: 1_234_567_890_123_456_789n, small: 5, big: 1e30 });
});
