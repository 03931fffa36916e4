import { expect, test } from 'vitest';
import { listFallbackRoutes, listSuspects } from './fallback-routes.ts';

function serve(names, responseBytes = 100) {
  const calls = names.split(' ').map((name) => ({ from: 'api', to: 'db', kind: 'statement', name }));
  return { sent: 3, failed: 0, requests: [{ calls, responseBytes, unread: new Map() }] };
}

test.for([
  ['session', ['session items', 'session orders', 'login'], 1],
  ['session items', ['session items', 'session orders'], 0],
  ['session', ['session items'], 0],
  ['session', ['session', 'session', 'items', 'orders', 'login'], 0],
] as const)('a page with the queries %s, beside routes with %j, gives %d fallback pages', ([queries, others, length]) => {
  const routes = others.map((each, at) => ({ name: `GET /${at}`, base: serve(each), head: serve(each) }));
  const added = { name: 'GET /new', base: serve(queries, 9_000), head: serve('session a b c d') };
  expect(listFallbackRoutes({ routes: [...routes, added] }, 'head', { routes })).toHaveLength(length);
});

test.for([
  ['tags', 532, 1],
  ['tags', 513, 0],
  ['pages pages', 532, 0],
] as const)('beside a page of 513 bytes, the queries %s and %d bytes give %d suspects', ([queries, bytes, length]) => {
  const routes = [{ name: 'GET /new', base: serve('pages', 513), head: serve(queries, bytes) }];
  expect(listSuspects({ routes }, 'head')).toHaveLength(length);
});
