import { expect, test } from 'vitest';
import { openServer, runScript } from '../../testing/run-script.ts';

test("an operation names a request's row, and leaves k6's tags as they are", async () => {
  const { origin } = await openServer();
  const { requests, observed } = await runScript(`import http from 'k6/http';
export const options = { thresholds: { 'http_reqs{name:${origin}/graphql}': ['count>0'], 'http_reqs{name:mine}': ['count>0'] } };
export default function () {
  for (const query of ['{ cart }', '{ viewer }']) http.post('${origin}/graphql', JSON.stringify({ query }));
  http.post('${origin}/graphql', JSON.stringify({ query: '{ cart }' }), { tags: { name: 'mine' } });
  http.get('${origin}/index.php?action=info&q=tea');
}`);
  expect(requests).toEqual(['POST /graphql cart: ok', 'POST /graphql viewer: ok', 'mine: ok', 'GET /index.php info: ok']);
  expect(Object.values(observed)).toEqual([2, 1]);
});
