import { deepStrictEqual } from 'node:assert';
import { expect, onTestFinished, test } from 'vitest';
import { Random } from '../../../runtime/random.ts';
import { systemClock } from '../../../runtime/clock.ts';
import { driverOf } from '../testing/driver-of.ts';
import { flowOf } from '../testing/flow-of.ts';
import { httpServer } from '../testing/servers.ts';
import { LoadUsers } from './load-users.ts';
import { openRows, readContent } from './rows.ts';

const FILES = {
  'terms.json': '[{"term":"tea"},{"term":"undefined","page":2}]',
  'terms.jsonl': '{"term":"tea"}\n{"term":"undefined","page":2}',
};

function rowsOf(file) {
  return openRows(readContent(Buffer.from(FILES[file]), { file }), file);
}

async function serve(file) {
  const server = await httpServer(({ url }, response) => response.writeHead(url.startsWith('/absent') ? 404 : 200).end());
  onTestFinished(() => server.close());
  const tables = [{ name: 'row', file, order: 'in-turn', per: 'iteration', rows: rowsOf(file) }];
  return {
    httpEndpoints: [server.address],
    users: new LoadUsers({ load: 'a', clock: systemClock, random: new Random(1), tables }),
  };
}

test.each(Object.keys(FILES))("a flow fails if it sends 'undefined' for a field that no row of %s has", async (file) => {
  const flow = await flowOf(({ http, data }) => http.get(`/search?q=${data.row.query}`), await serve(file));
  expect(await flow.as()).toMatchObject({
    code: 'NO_FIELD',
    message: expect.stringContaining(`no row of ${file} has the field 'query'`),
  });
  expect(flow.requests[0].answer.code).toBe('NO_FIELD');
});

test('so does an http workload', async () => {
  const request = ({ data }) => ({ path: `/items/${data.row.id}` });
  const driver = await driverOf({ kind: 'http', url: '/', request }, await serve('terms.json'));
  onTestFinished(() => driver.close());
  const answer = await driver.invoke({ operation: 'GET', iteration: 0, user: 0 }, new AbortController().signal);
  expect(answer).toMatchObject({ outcome: 'fail', code: 'NO_FIELD' });
});

test.each([
  [
    'a default, and a row with the word undefined',
    ({ http, data }) => http.get(`/?q=${data.row.term}&n=${data.row.limit ?? 10}`),
  ],
  ['a field that only some rows have', ({ http, data }) => http.get(`/?page=${data.row.page}`)],
  ['a row as a body', async ({ http, data }) => http.post('/undefined', { json: await data.row })],
  ['an expected refusal', ({ http, data }) => http.get(`/absent/undefined?n=${data.row.limit ?? 10}`, { expect: 404 })],
])('a flow with %s passes', async (_, run) => {
  const flow = await flowOf(run, await serve('terms.jsonl'));
  expect([await flow.as(), await flow.as()]).toEqual([{ outcome: 'ok' }, { outcome: 'ok' }]);
});

test('a JSON row can be copied, compared and asked like a plain object', () => {
  const row = rowsOf('terms.json').at(0);
  for (const copy of [row, { ...row }, structuredClone(row), JSON.parse(JSON.stringify(row))])
    deepStrictEqual(copy, { term: 'tea' });
  deepStrictEqual({ term: 'tea' }, row);
  expect(['term' in row, 'page' in row, 'toString' in row, row.page]).toEqual([true, false, true, undefined]);
});
