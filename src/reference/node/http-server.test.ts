import { request } from 'node:http';
import { connect } from 'node:net';
import { afterEach, expect, test, vi } from 'vitest';
import type { SqlValue } from '../store/bytes.ts';
import type { Query } from '../rpc/wire.ts';
import { type HttpBackend, type HttpServer, startHttpServer } from './http-server.ts';

let server: HttpServer | undefined;
afterEach(() => server?.close());

/** Sends a body to a server that answers with the parameters that it received. */
async function echo(body: string): Promise<{ status: number; params: readonly SqlValue[] | undefined; text: string }> {
  let query: Query | undefined;
  server = await startHttpServer(
    { address: '127.0.0.1:0' },
    {
      async execute(received) {
        query = received;
        return { results: [{ columns: [], rows: [received.params], rowsAffected: 0 }], executionTimeMs: 0, nodeId: 'n1' };
      },
      health: () => ({}),
      changeMembers: async () => ({ voters: [], learners: [] }),
      defect: undefined,
      metrics: async () => ({ contentType: '', text: '' }),
    },
  );
  const headers = { 'content-type': 'application/json' };
  const response = await fetch(`http://127.0.0.1:${server.port}/query`, { method: 'POST', headers, body });
  return { status: response.status, params: query?.params, text: await response.text() };
}

test.each([
  ['9007199254740993', 9007199254740993n],
  ['-9223372036854775808', -(2n ** 63n)],
  ['9007199254740991', 9007199254740991],
  ['1.5e300', 1.5e300],
  ['true', 1],
  ['"9007199254740993"', '9007199254740993'],
])('the parameter %s arrives exactly', async (json, value) => {
  expect(await echo(`{"query": "select ?", "params": [${json}]}`)).toMatchObject({ status: 200, params: [value] });
});

test.each(['9223372036854775808', '1e400', '[1]', '{}'])('the parameter %s is refused', async (json) => {
  const { status, params, text } = await echo(`{"query": "select ?", "params": [${json}]}`);
  expect([status, params]).toEqual([400, undefined]);
  expect(JSON.parse(text)).toMatchObject({ error: { code: 'invalid-request', maybeApplied: false } });
});

test('a field that is no small number is named with its value', async () => {
  expect(await echo('{"query": "select 1", "timeoutMs": 9007199254740993}')).toMatchObject({
    status: 400,
    text: expect.stringContaining('not 9007199254740993') as string,
  });
});

const IDLE: HttpBackend = {
  execute: async () => ({ results: [], executionTimeMs: 0, nodeId: 'n1' }),
  health: () => ({}),
  changeMembers: async ({ verb, node }) => ({ voters: ['n1'], learners: [`${verb} ${node}`] }),
  defect: undefined,
  metrics: async () => ({ contentType: '', text: '' }),
};

test('changes members for operators who say what they want', async () => {
  const { port } = (server = await startHttpServer({ address: '127.0.0.1:0' }, IDLE));
  const headers = { 'content-type': 'application/json' };
  const post = (body: string) => fetch(`http://127.0.0.1:${port}/members`, { method: 'POST', headers, body });
  expect(await (await post('{"promote": "n4"}')).json()).toEqual({ voters: ['n1'], learners: ['promote n4'] });
  for (const body of ['{}', '{"add": 4}', '["add"]']) expect((await post(body)).status).toBe(400);
});

test.each([
  [200, 'the node itself', {}],
  [200, 'a name in a network of containers', { host: 'n1:7404' }],
  [200, 'a name that was given', { host: 'db.example.com' }],
  [200, 'a page of the same origin', { host: 'localhost:7404', origin: 'http://localhost:7404' }],
  [403, 'a foreign name that leads here', { host: 'example.org' }],
  [403, 'a page of a stranger', { origin: 'https://example.org' }],
  [403, 'a page of another address', { origin: 'http://203.0.113.7' }],
  [403, 'a page without an origin', { origin: 'null' }],
  [415, 'a form', { 'content-type': 'application/x-www-form-urlencoded' }],
  [415, 'plain text', { 'content-type': 'text/plain' }],
])('answers %d to %s', async (status, _, headers) => {
  const { port } = (server = await startHttpServer({ address: '127.0.0.1:0', hosts: ['db.example.com'] }, IDLE));
  const answered = await new Promise((resolve, reject) => {
    const all = { 'content-type': 'application/json', ...headers };
    const post = request({ port, path: '/query', method: 'POST', headers: all }, (response) => {
      response.resume();
      resolve(response.statusCode);
    });
    post.once('error', reject).end('{"query": "select 1"}');
  });
  expect(answered).toBe(status);
});

test('bodies that are never finished take a bounded amount together, and make room when they go', { tags: 'heavy' }, async () => {
  const { port } = (server = await startHttpServer({ address: '127.0.0.1:0' }, IDLE));
  const query = async () => {
    const headers = { 'content-type': 'application/json' };
    const body = JSON.stringify({ query: `select '${'a'.repeat(900_000)}'` });
    return (await fetch(`http://127.0.0.1:${port}/query`, { method: 'POST', headers, body })).status;
  };
  const head = 'POST /query HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: 1000000\r\n\r\n';
  const answers: string[] = [];
  const unfinished = Array.from({ length: 80 }, () => {
    const socket = connect(port, '127.0.0.1').on('error', () => {});
    socket.write(head + 'a'.repeat(900_000));
    return socket.on('data', (answer) => answers.push(answer.toString('latin1')));
  });
  // 74 of them fit.
  await vi.waitFor(() => expect(answers).toHaveLength(6), { timeout: 10_000 });
  for (const answer of answers) expect(answer).toMatch(/^HTTP\/1.1 429/);
  for (const socket of unfinished) socket.destroy();
  await vi.waitFor(async () => expect(await query()).toBe(200), { timeout: 10_000 });
});

test('a body with very many values is refused before it is parsed, but commas in a text do not count', async () => {
  const many = await echo(`{"query": "select 1", "params": [${'1,'.repeat(200_000)}1]}`);
  expect(many).toMatchObject({ status: 400, text: expect.stringContaining('more than 100000 values') as string });
  await server?.close();
  expect((await echo(JSON.stringify({ query: 'select ?', params: ['",'.repeat(200_000)] }))).status).toBe(200);
});
