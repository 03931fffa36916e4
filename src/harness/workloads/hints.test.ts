import { expect, onTestFinished, test } from 'vitest';
import type { FlowContext } from './function/inputs.ts';
import { findMissingValue, Hints } from './hints.ts';
import { driverOf } from './testing/driver-of.ts';
import { flowOf } from './testing/flow-of.ts';
import { httpServer } from './testing/servers.ts';

test.each([
  ['/items/undefined', {}, "the URL contains 'undefined'"],
  ['/items?id=NaN&page=1', {}, "the URL contains 'NaN'"],
  ['/items/[object%20Object]/price', {}, "the URL contains '[object Object]'"],
  ['/', { Authorization: 'Bearer undefined' }, "the header authorization contains 'undefined'"],
  ['/', { authorization: 'Bearer null' }, "the header authorization contains 'null'"],
  ['/', { authorization: `Basic ${btoa('ann:undefined')}` }, "the header authorization contains 'undefined'"],
  ['/', { cookie: 'sid=undefined; a=1' }, "the header cookie contains 'undefined'"],
])('%s with %j has a missing value', (path, headers, hint) => {
  expect(findMissingValue(path, headers)).toContain(hint);
});

test('words that only look like a missing value get no hint', () => {
  const headers = { origin: 'null', 'x-note': 'undefined behaviour', authorization: `Basic ${btoa('ann:tea')}` };
  expect(findMissingValue('/wiki/undefined-behaviour?q=NaNo&parent=null', headers)).toBeUndefined();
});

async function serve() {
  const server = await httpServer(({ url = '' }, response) => {
    const [, to] = url.split('?to=');
    if (to !== undefined) response.writeHead(302, { location: to });
    response.end(url.endsWith('bad') ? '{"data":{"cart":1},"errors":[{"message":"no"}]}' : '{"data":{"errors":["a field"]}}');
  });
  onTestFinished(() => server.close());
  return { httpEndpoints: [server.address] };
}

const json = { query: '{ cart { id } }' };

test.each<[string, (context: FlowContext) => Promise<unknown>, string?]>([
  [
    'a missing id',
    ({ http }) => http.get('/items/undefined', { name: 'item' }),
    "item of the load a: the URL contains 'undefined'",
  ],
  ['GraphQL errors', ({ http }) => http.post('/bad', { json }), 'graphql: true'],
  [
    'GraphQL errors after a body of text',
    ({ http }) => http.post('/graphql/bad', { body: JSON.stringify(json) }),
    'graphql: true',
  ],
  ['accepted GraphQL errors', ({ http }) => http.post('/bad', { json, graphql: false })],
  ['a GraphQL field named errors', ({ http }) => http.post('/graphql', { json })],
  ['errors of another API', ({ http }) => http.post('/bad', { json: { query: 'red mug' } })],
])('the notes of a flow with %s', async (_, run, hint) => {
  const { as, notes } = await flowOf(run, await serve());
  expect([await as(), await as()]).toEqual([{ outcome: 'ok' }, { outcome: 'ok' }]);
  expect(notes()).toEqual(hint === undefined ? [] : [expect.stringContaining(hint)]);
});

test('an http workload notes a missing value too', async () => {
  const driver = await driverOf({ kind: 'http', url: '/', headers: { 'x-api-key': 'undefined' } }, await serve());
  onTestFinished(() => driver.close());
  expect(driver.notes?.()).toEqual([expect.stringContaining("the header x-api-key contains 'undefined'")]);
});

test('a flow reports where a request ended, unless that is expected or ordinary', async () => {
  const { as, requests } = await flowOf(
    async ({ http }) => {
      await http.get('/account?to=/home');
      await http.post('/orders?to=/users/sign_in');
      await http.get('/account?to=/home', { expectRedirect: '/home' });
      await http.post('/orders?to=/orders/5');
      await http.get('/docs?to=/docs/');
    },
    await serve(),
  );
  await as();
  expect(requests.map(({ answer }) => answer.exchange?.redirected)).toEqual(
    [{ place: '/home' }, { place: '/users/sign_in', isLogin: true }, {}, {}, {}].map((end) => ({ count: 1, ...end })),
  );
});

test.for([
  ['buyers', 'GET /cart of the load buyers: a hint'],
  ['url1', 'GET /cart of the load on URL 1: a hint'],
  ['users', 'GET /cart: a hint'],
  ['default', 'GET /cart: a hint'],
])('a hint of the load %s shows no generated name', ([load, sentence]) => {
  const hints = new Hints(load);
  hints.add('GET /cart', 'a hint');
  expect(hints.notes()).toEqual([sentence]);
});
