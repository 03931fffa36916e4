import { gzipSync } from 'node:zlib';
import { expect, onTestFinished, test } from 'vitest';
import { runScript } from '../../k6/testing/run-script.ts';
import { flowOf } from '../testing/flow-of.ts';
import { httpServer, sendOnce } from '../testing/servers.ts';

const QUERY = '{"query":"query Cart { cart { id } }"}';
const JSON_TYPE = { 'content-type': 'application/json' };
const SSE = { 'content-type': 'text/event-stream' };
const NO_DATA = '{"data":null,"errors":[{"message":"no database"}]}';
const CALL = '{"jsonrpc":"2.0","id":1,"method":"getCart"}';
const CALL_ERROR = '{"jsonrpc":"2.0","id":1,"error":{"code":-32603,"message":"no database"}}';

async function serve(headers, reply) {
  const server = await httpServer((_, response) => response.writeHead(200, headers).end(reply));
  onTestFinished(() => server.close());
  return `http://${server.address}`;
}

const codeOf = (answer) => (answer.outcome === 'ok' ? 'ok' : answer.code);

const SENDERS = {
  'the workload http': async (url, body, more = {}) =>
    codeOf(await sendOnce({ kind: 'http', url, method: 'POST', body, ...more })),
  'a flow': async (url, body, more = {}) => codeOf(await (await flowOf(({ http }) => http.post(url, { body, ...more }))).as()),
  'a k6 script': async (url, body) => {
    const { requests, failedChecks } = await runScript(`import http from 'k6/http';
      import { check } from 'k6';
      export default () => check(http.post('${url}', '${body}'), { unchanged: (reply) => reply.status === 200 && reply.error === '' });`);
    expect(failedChecks).toEqual([]);
    return requests[0].split(': ')[1];
  },
};

const CASES = [
  ['GraphQL errors with null data', '/api', QUERY, JSON_TYPE, NO_DATA, 'GRAPHQL_ERROR'],
  ['GraphQL errors alone', '/graphql', '', JSON_TYPE, '{"errors":[{"message":"no"}]}', 'GRAPHQL_ERROR'],
  ['GraphQL errors for the only field', '/api', QUERY, JSON_TYPE, '{"data":{"cart":null},"errors":["no"]}', 'GRAPHQL_ERROR'],
  ['a failure in a batch', '/api', `[${QUERY}]`, JSON_TYPE, `[{"data":{"a":1}},${NO_DATA}]`, 'GRAPHQL_ERROR'],
  ['compressed GraphQL errors', '/api', QUERY, { 'content-encoding': 'gzip' }, gzipSync(NO_DATA), 'GRAPHQL_ERROR'],
  ['GraphQL errors beside data', '/api', QUERY, JSON_TYPE, '{"data":{"a":1,"b":null},"errors":["no"]}', 'ok'],
  ['null without errors', '/api', QUERY, JSON_TYPE, '{"data":{"cart":null},"errors":[]}', 'ok'],
  ['the list of errors of another API', '/reports', '{"query":"red mug"}', JSON_TYPE, NO_DATA, 'ok'],
  ['a JSON-RPC error', '/rpc', CALL, JSON_TYPE, CALL_ERROR, 'JSON_RPC_ERROR'],
  ['a JSON-RPC error in a batch', '/rpc', `[${CALL}]`, JSON_TYPE, `[{"id":2,"result":1},${CALL_ERROR}]`, 'JSON_RPC_ERROR'],
  ['a JSON-RPC error as an event', '/mcp', CALL, SSE, `event: message\ndata: ${CALL_ERROR}\n\n`, 'JSON_RPC_ERROR'],
  ['a result of JSON-RPC 1.0', '/rpc', CALL, JSON_TYPE, '{"id":1,"result":null,"error":null}', 'ok'],
  ['a JSON-RPC result that tells of an error', '/rpc', CALL, JSON_TYPE, '{"id":1,"result":{"error":"no"}}', 'ok'],
  ['no response to a JSON-RPC notification', '/rpc', CALL, JSON_TYPE, '', 'ok'],
  ['a stored JSON-RPC message', '/messages', `{"message":${CALL}}`, JSON_TYPE, CALL_ERROR, 'ok'],
  ['events that end with an error', '/chat', '', SSE, 'data: a\n\nevent: error\ndata: busy\n\n', 'STREAM_ERROR'],
  [
    'lines that end with an error',
    '/chat',
    '',
    { 'content-type': 'application/x-ndjson' },
    '1\n{"error":"no"}\n',
    'STREAM_ERROR',
  ],
  ['half an event', '/chat', '', SSE, 'data: a\n\ndata: b', 'TRUNCATED_STREAM'],
  ['events after an error', '/chat', '', SSE, 'event: error\ndata: busy\n\ndata: a\n\n', 'ok'],
  ['no event', '/chat', '', SSE, '', 'ok'],
];

test.each(Object.keys(SENDERS).flatMap((sender) => CASES.map((each) => [sender, ...each])))(
  '%s gets %s',
  async (sender, _name, path, body, headers, reply, expected) => {
    expect(await SENDERS[sender]((await serve(headers, reply)).concat(path), body)).toBe(expected);
  },
);

test.for(['the workload http', 'a flow'])('%s accepts them with allowErrors', async (sender) => {
  expect(await SENDERS[sender](await serve(JSON_TYPE, NO_DATA), QUERY, { allowErrors: true })).toBe('ok');
  expect(await SENDERS[sender](await serve(JSON_TYPE, CALL_ERROR), CALL, { allowErrors: true })).toBe('ok');
});

test('a JSON-RPC error is quoted with its code', async () => {
  const url = await serve(JSON_TYPE, CALL_ERROR);
  expect(await sendOnce({ kind: 'http', url, method: 'POST', body: CALL })).toMatchObject({ message: 'no database (-32603)' });
});

test('a query in the URL is recognised', async () => {
  const url = `${await serve(JSON_TYPE, NO_DATA)}/api?query=${encodeURIComponent('{ cart { id } }')}`;
  expect(await sendOnce({ kind: 'http', url })).toMatchObject({ outcome: 'fail', code: 'GRAPHQL_ERROR', message: 'no database' });
});

test("only the user's code can follow a request for the text of a persisted query", async () => {
  const url = `${await serve(JSON_TYPE, '{"errors":[{"message":"PersistedQueryNotFound"}]}')}/graphql`;
  expect([await SENDERS['a flow'](url, ''), await SENDERS['the workload http'](url, '')]).toEqual(['ok', 'GRAPHQL_ERROR']);
});
