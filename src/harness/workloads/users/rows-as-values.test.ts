// A row of a CSV file throws for an unknown column. That must only happen when the user's own code reads one.

import { AssertionError, deepEqual } from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http2';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { format } from 'node:util';
import { expect, onTestFinished, test } from 'vitest';
import { WebSocketServer } from 'ws';
import { known } from '../../../runtime/assert.ts';
import { VirtualClock } from '../../../runtime/virtual-clock.ts';
import { TagFilters } from '../../load/statistics/tags/tag-filters.ts';
import { submitForm } from '../clients/html/submit-form.ts';
import { logIn } from '../clients/login/log-in.ts';
import { openWebSocket } from '../clients/open-websocket.ts';
import { encodeMessage } from '../grpc/protobuf-encode.ts';
import { readProto } from '../grpc/protobuf-files.ts';
import { listenGrpc, reply } from '../grpc/testing/server.ts';
import { driverOf } from '../testing/driver-of.ts';
import { flowOf } from '../testing/flow-of.ts';
import { httpServer, sendOnce } from '../testing/servers.ts';
import { openRows, readContent } from './rows.ts';
import { Tokens } from './tokens.ts';

function readRow(csv) {
  return openRows(readContent(Buffer.from(csv), { file: 'items.csv' }), 'items.csv').at(0);
}

const row = readRow('item,price\ntea,4.50');
const JSON_ROW = '{"item":"tea","price":"4.50"}';
const FORM = '<form method=post action=/a><input name=item><input name=price></form>';

/** Has a getter that throws under every name that is probed. JSON leaves them out. */
const hostile = { item: 'tea' };
for (const name of ['jsonrpc', 'method', 'query', 'operationName', 'extensions', 'cause'])
  Object.defineProperty(hostile, name, { get: () => expect.unreachable(`${name} throws`) });

async function runFlow(run) {
  const received = [];
  const server = await httpServer((request, response) => {
    void text(request).then((body) => {
      received.push([request.url, request.headers['item'], body].join(' '));
      response.setHeader('set-cookie', 'sid=7');
      if (request.url === '/form') response.setHeader('content-type', 'text/html').end(FORM);
      else response.end('{"errors":[]}');
    });
  });
  onTestFinished(() => server.close());
  const flow = await flowOf(run, { httpEndpoints: [server.address] });
  return { answer: await flow.as(), received, requests: flow.requests };
}

test.each([
  ['json', { json: row }, `/a  ${JSON_ROW}`],
  ['a list in json', { json: [row, row] }, `/a  [${JSON_ROW},${JSON_ROW}]`],
  ['a field of json', { json: { query: row, method: row } }, `/a  {"query":${JSON_ROW},"method":${JSON_ROW}}`],
  ['json with the option graphql', { json: row, graphql: true }, `/a  ${JSON_ROW}`],
  ['a body', { body: row }, `/a  ${JSON_ROW}`],
  ['a form', { form: row }, '/a  item=tea&price=4.50'],
  ['a query', { query: row }, '/a?item=tea&price=4.50  '],
  ['headers', { headers: row }, '/a tea '],
  ['tags', { tags: row }, '/a  '],
  ['json, like a value whose getters throw', { json: hostile }, '/a  {"item":"tea"}'],
  ['json, like a proxy that refuses questions', { json: new Proxy({}, { has: () => expect.unreachable() }) }, '/a  {}'],
])('a row can be %s', async (_, options, sent) => {
  const { answer, received } = await runFlow(({ http }) => http.post('/a', options));
  expect([answer, received]).toEqual([{ outcome: 'ok' }, [sent]]);
});

test('a row still names its GraphQL operation or JSON-RPC method', async () => {
  const rows = [readRow('query\n{ items { id } }'), readRow('jsonrpc,method\n2.0,getBalance')];
  const { requests } = await runFlow(async ({ http }) => {
    for (const json of rows) await http.post('/a', { json });
  });
  expect(requests.map(({ name }) => name)).toEqual(['POST /a items', 'POST /a getBalance']);
});

test('a row can fill in a form, be the headers after a login, and be returned or checked', async () => {
  const { answer, received } = await runFlow(async ({ http, step, check, count, acknowledge }) => {
    await submitForm(http, await http.get('/form'), row);
    await logIn(http, { request: (client) => client.post('/login', { json: row }) });
    await http.get('/a', { headers: row });
    check('has a row', await step('choose', () => row), row);
    count('items', 1, row);
    acknowledge('items', row);
    return [row];
  });
  expect(answer).toMatchObject({ outcome: 'ok' });
  expect(received.slice(1)).toEqual(['/a  item=tea&price=4.50', `/login  ${JSON_ROW}`, '/a tea ']);
});

test.each([row, hostile])('a thrown row or value is reported', async (thrown) => {
  const { answer } = await runFlow(() => Promise.reject(thrown));
  expect(answer).toMatchObject({ code: 'Error', message: expect.stringContaining("item: 'tea'") });
});

test("Node can print and compare a row, although the user's read of the same name throws", () => {
  expect(format('%o %j', row, row)).toContain("item: 'tea'");
  expect(() => deepEqual(row, { item: 'milk' })).toThrow(AssertionError);
  expect(() => row.href).toThrow("there is no column 'href'");
});

test("the user's own read of a missing column fails the iteration, and names the columns", async () => {
  const { answer } = await runFlow(({ http }) => http.post('/a', { json: { id: row.jsonrpc } }));
  expect(answer).toMatchObject({ code: 'NO_COLUMN', message: "items.csv: there is no column 'jsonrpc'; there are item, price" });
});

test.each([
  [readRow('path\n/b'), 'GET /b '],
  [{ body: row }, `POST /a ${JSON_ROW}`],
])("a row can be the http workload's request or its body, and the result of its check", async (request, sent) => {
  const received = [];
  const server = await httpServer((got, response) => {
    void text(got).then((body) => {
      received.push(`${got.method} ${got.url} ${body}`);
      response.end();
    });
  });
  onTestFinished(() => server.close());
  const answer = await sendOnce({ kind: 'http', url: `http://${server.address}/a`, request: () => request, check: () => row });
  expect([answer.outcome, received]).toEqual(['ok', [sent]]);
});

test('a row can be a gRPC message and its metadata', async () => {
  const items = [];
  const server = await listenGrpc(
    createServer().on('stream', (_, { item }) => items.push(item)),
    (stream) => reply(stream, 'hello'),
  );
  onTestFinished(server.close);
  const proto = join(import.meta.dirname, '../grpc/testing/calls.proto');
  const flow = await flowOf(
    ({ grpc }) => grpc.call('windtunnel.test.Calls/Unary', readRow('text,smallNumber\ntea,7'), { metadata: row, tags: row }),
    { endpoints: [server.address], clients: { grpc: { proto, importPaths: [], metadata: {} } } },
  );
  expect([await flow.as(), items]).toEqual([{ outcome: 'ok' }, ['tea']]);
});

test('a row that lacks a required field of a gRPC message is refused for that', async () => {
  const services = await readProto(join(import.meta.dirname, '../grpc/testing/legacy.proto'), []);
  const { request } = known(services.get('windtunnel.test.legacy.Legacy')?.get('Echo'), 'the method');
  expect(encodeMessage(readRow('count\n7'), request, 'request').problems).toEqual([expect.stringContaining('id is missing')]);
});

test('a row can be a WebSocket message', async () => {
  const server = new WebSocketServer({ host: '127.0.0.1', port: 0 });
  server.on('connection', (socket) => socket.on('message', (data) => socket.send(data, { binary: false })));
  await once(server, 'listening');
  onTestFinished(() => server.close());
  let echo;
  const flow = await flowOf(async ({ http }) => {
    const socket = await openWebSocket(http, `ws://127.0.0.1:${server.address().port}`, { query: row, headers: row });
    socket.send(row);
    echo = (await socket.receive()).text;
  });
  expect([(await flow.as()).outcome, echo]).toEqual(['ok', JSON_ROW]);
});

test("a row can be the websocket workload's request", async () => {
  const paths = [];
  const server = new WebSocketServer({ host: '127.0.0.1', port: 0 });
  server.on('connection', (socket, { url }) => {
    paths.push(url);
    socket.on('message', (data) => socket.send(data));
  });
  await once(server, 'listening');
  onTestFinished(() => server.close());
  const url = `ws://127.0.0.1:${server.address().port}/`;
  const request = () => readRow('path\n/room');
  const driver = await driverOf({ kind: 'websocket', url, request, send: () => row, until: () => row });
  onTestFinished(() => driver.close());
  const answer = await driver.invoke({ operation: 'any', iteration: 0, user: 0 }, new AbortController().signal);
  expect([answer.outcome, paths]).toEqual(['ok', ['/room']]);
});

test('a row can be a token without a lifetime', async () => {
  expect(await new Tokens(new VirtualClock()).get(async () => readRow('value\nabc'), {})).toBe('abc');
});

test('a row as tags does not match a threshold on another tag', () => {
  const thresholds = [{ shop: 'a' }, { item: 'tea' }].map((userTags) => ({ selector: { tags: { userTags } } }));
  expect(new TagFilters({ thresholds, loads: {} }).match('users', row)).toEqual([1]);
});
