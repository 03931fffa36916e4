import { join } from 'node:path';
import { promisify } from 'node:util';
import {
  type handleBidiStreamingCall,
  type handleServerStreamingCall,
  type handleUnaryCall,
  Server,
  ServerCredentials,
  type ServiceDefinition,
} from '@grpc/grpc-js';
import { loadSync } from '@grpc/proto-loader';
import { ReflectionService } from '@grpc/reflection';
import { HealthImplementation } from 'grpc-health-check';
import { afterAll, expect, test } from 'vitest';
import { closedPort } from '../../../workloads/testing/servers.ts';
import { runScript } from '../../testing/run-script.ts';

type Text = { text: string };
const FOLDER = join(import.meta.dirname, '../../../workloads/grpc/testing');
const definition = loadSync(join(FOLDER, 'calls.proto'));
const Unary: handleUnaryCall<Text, Text> = ({ request, metadata }, done) =>
  request.text === 'none' ? done({ code: 5, details: 'no such item' }) : done(null, request, metadata);
const Chat: handleBidiStreamingCall<Text, Text> = (call) =>
  void call.on('data', (message: Text) => call.write(message)).on('end', () => call.end());
const Watch: handleServerStreamingCall<Text, Text> = (call) => void call.emit('error', { code: 7 });
const server = new Server();
server.addService(definition['windtunnel.test.Calls'] as ServiceDefinition, { Unary, Chat, Watch });
new ReflectionService(definition).addToServer(server);
new HealthImplementation({ '': 'SERVING' }).addToServer(server);
const port = await promisify(server.bindAsync.bind(server))('127.0.0.1:0', ServerCredentials.createInsecure());
afterAll(() => server.forceShutdown());

async function runCalls(body: string, reflect = false) {
  const run = await runScript(`import grpc from 'k6/net/grpc'; import { check } from 'k6';
    export const options = { thresholds: { 'grpc_req_duration{status:0}': ['count>0'], grpc_streams_msgs_sent: ['count>0'] } };
    const [client, calls, log] = [new grpc.Client(), 'windtunnel.test.Calls/', (...values) => check(1, { [JSON.stringify(values)]: true })];
    ${reflect ? '' : `client.load(['${FOLDER}'], 'calls.proto');`}
    export default async function () { client.connect('127.0.0.1:${port}', { plaintext: true, reflect: ${reflect} }); ${body} }`);
  return { ...run, logged: Object.keys(run.checks), counts: Object.values(run.observed) };
}

test.each([false, true])('unary calls, with reflect: %s', async (reflect) => {
  const run = await runCalls(
    `const good = client.invoke(calls + 'Unary', { text: 'a' }, { metadata: { team: 'x' } });
    log(good.status === grpc.StatusOK, good.message, good.trailers.team, good.error);
    const bad = await client.asyncInvoke('/' + calls + 'Unary', { text: 'none' });
    log(bad.status === grpc.StatusNotFound, bad.message, bad.error.message);
    log(client.healthCheck().status === grpc.HealthCheckServing)`,
    reflect,
  );
  expect(run).toMatchObject({
    errors: [],
    logged: ['[true,{"text":"a"},["x"],null]', '[true,null,"no such item"]', '[true]'],
    counts: [2, 0],
  });
  expect(run.requests[1]).toBe('windtunnel.test.Calls/Unary: NOT_FOUND');
});

test('a stream can respond to each reply, beyond the windows of flow control', async () => {
  const run = await runCalls(`const chat = new grpc.Stream(client, calls + 'Chat');
    chat.on('data', ({ text }) => (log(text.length), text.length > 1e5 ? chat.end() : chat.write({ text: text + text })));
    chat.on('end', () => { const watch = new grpc.Stream(client, calls + 'Watch'); watch.on('error', ({ code }) => log(code)); watch.write({}) });
    chat.write({ text: 'a'.repeat(40000) })`);
  expect(run).toMatchObject({ errors: [], logged: ['[40000]', '[80000]', '[160000]', '[7]'], counts: [1, 4] });
});

test.each([
  ["client.invoke(calls + 'Unery', {})", /no method 'Unery'.*Unary/],
  ["client.invoke(calls + 'Unary', { txt: 1 })", /txt/],
  ["client.close(); client.invoke(calls + 'Unary', {})", /call connect first/],
  ["client.connect('CLOSED', { plaintext: true })", /cannot connect to .*ECONNREFUSED/],
])('%s throws', async (body, message) => {
  expect((await runCalls(body.replace('CLOSED', await closedPort()))).errors).toEqual([expect.stringMatching(message)]);
});
