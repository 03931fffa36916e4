import { once } from 'node:events';
import {
  type ClientHttp2Session,
  connect,
  createServer,
  type Http2ServerRequest,
  type Http2ServerResponse,
  type OutgoingHttpHeaders,
  type Settings,
} from 'node:http2';
import { Client, credentials, Metadata, Server, ServerCredentials, type ServiceDefinition, status } from '@grpc/grpc-js';
import { expect, onTestFinished, test } from 'vitest';
import { LOSE, openLab, UNAVAILABLE, until } from '../../testing/lab.ts';

/** Resolves with the status and the body, or with the code of the stream's reset. */
async function send(session: ClientHttp2Session, path: string, body = '', headers: OutgoingHttpHeaders = {}) {
  const stream = session.request({ ':method': 'POST', ':path': path, ...headers }).on('error', () => {});
  let [head, text] = ['', ''];
  stream.on('response', (got) => (head = [got[':status'], got['retry-after'], got['x-echo']].filter(Boolean).join(' ')));
  stream.on('data', (bytes) => (text += String(bytes))).end(body);
  await new Promise((resolve) => stream.on('close', resolve));
  return head === '' ? `reset ${stream.rstCode}` : `${head} ${text}`.trim();
}

async function openShop(settings: Settings = {}) {
  const log: string[] = [];
  const respond = async (request: Http2ServerRequest, response: Http2ServerResponse) => {
    const { length } = (await request.toArray().catch(() => [])).join('');
    log.push(request.url);
    response.setHeader('x-echo', `${String(request.headers['x-mark'] ?? '')}${String(request.trailers['sum'] ?? '')}`);
    response.end(String(length));
  };
  const server = createServer({ settings }, (request, response) => void respond(request, response));
  const lab = await openLab(server);
  const session = connect(`http://${lab.address}`, { settings }).on('error', () => {});
  onTestFinished(() => session.destroy());
  return { ...lab, log, session };
}

test.each([{}, { headerTableSize: 0 }, { headerTableSize: 65_536 }])(
  'faults on some streams leave the compressed headers of the others intact, with %j',
  async (settings) => {
    const { session, apply, table, log, routes } = await openShop(settings);
    apply({ action: 'answer', status: 429, grpcStatus: 8, retryAfterMs: 1_000 }, { routes: ['/busy'] });
    table.apply('loss', [
      { from: 'api', to: 'pay', rule: { requests: [{ effects: [LOSE], turnMs: 1, share: 1, routes: ['/lost'] }] } },
    ]);
    // Each value is first seen on a stream with a fault, so the later stream refers to a table entry of that one.
    for (let round = 0; round < 20; round++) {
      const headers = { 'x-mark': `mark-${round}` };
      const all = ['/busy', '/lost', '/fine'].map((path) => send(session, path, 'x'.repeat(9_000), headers));
      expect(await Promise.all(all)).toEqual(['429 1', 'reset 2', `200 mark-${round} 9000`]);
    }
    expect(log.toSorted()).toEqual([...Array(20).fill('/fine'), ...Array(20).fill('/lost')]);
    expect(routes().map(({ calls, answered, lost }) => [calls, answered, lost])).toEqual([
      [20, 20, 0],
      [20, 0, 20],
      [20, 0, 0],
    ]);
  },
);

test('a session from before the fault gets the status, also for a body beyond its window, and then sends trailers', async () => {
  const { session, apply, lift, log } = await openShop();
  expect(await send(session, '/before')).toBe('200 0');
  apply(UNAVAILABLE);
  expect(await send(session, '/during', 'x'.repeat(300_000))).toBe('503');
  lift();
  expect(await send(session, '/after', 'x'.repeat(300_000))).toBe('200 300000');
  const stream = session.request({ ':method': 'POST', ':path': '/trailers' }, { waitForTrailers: true });
  stream.on('wantTrailers', () => stream.sendTrailers({ sum: '42' })).end('x');
  expect((await once(stream.resume(), 'response'))[0]['x-echo']).toBe('42');
  expect(log).toEqual(['/before', '/after', '/trailers']);
});

test('lost responses beyond every window leave the other calls alone, at a member that allows one stream at a time', async () => {
  const server = createServer({ settings: { maxConcurrentStreams: 1 } }).on('stream', (stream) => {
    stream.resume().on('end', () => {
      stream.respond();
      stream.end('x'.repeat(200_000));
    });
  });
  const { address, apply } = await openLab(server);
  const session = connect(`http://${address}`).on('error', () => {});
  onTestFinished(() => session.destroy());
  await once(session, 'remoteSettings');
  apply(LOSE, { routes: ['/lost'] });
  const results = await Promise.all(['/lost', '/fine', '/lost', '/fine'].map((path) => send(session, path)));
  expect(results.map((text) => text.slice(0, 7))).toEqual(['reset 2', '200 xxx', 'reset 2', '200 xxx']);
});

test("the counts equal a gRPC server's log, and the client sees gRPC statuses", async () => {
  const same = (bytes: Buffer) => bytes;
  const codec = { requestSerialize: same, requestDeserialize: same, responseSerialize: same, responseDeserialize: same };
  const service = {
    charge: { path: '/shop.v1.Pay/Charge', requestStream: false, responseStream: false, ...codec },
    chat: { path: '/shop.v1.Pay/Chat', requestStream: true, responseStream: true, ...codec },
  } satisfies ServiceDefinition;
  const server = new Server();
  let applied = 0;
  server.addService(service, {
    charge: (_: unknown, respond: (error: null, reply: Buffer) => void) => respond(null, Buffer.from(String(++applied))),
    chat: (call: NodeJS.ReadWriteStream) => call.on('data', (bytes: Buffer) => call.write(bytes)).on('error', () => {}),
  });
  const port = await new Promise<number>((resolve) =>
    server.bindAsync('127.0.0.1:0', ServerCredentials.createInsecure(), (_, bound) => resolve(bound)),
  );
  const { table, address, apply, lift, routes, counters } = await openLab(port);
  const client = new Client(address, credentials.createInsecure(), { 'grpc.enable_http_proxy': 0 });
  onTestFinished(() => (client.close(), server.forceShutdown()));
  const charge = () =>
    new Promise((resolve) =>
      client.makeUnaryRequest(service.charge.path, same, same, Buffer.from('1'), (error) => resolve(error?.code ?? status.OK)),
    );
  const chat = () => client.makeBidiStreamRequest(service.chat.path, same, same, new Metadata()).on('error', () => {});
  const open = chat();
  const echo = async (text: string) => (open.write(Buffer.from(text)), String((await once(open, 'data'))[0]));
  expect([await charge(), await echo('before')]).toEqual([status.OK, 'before']);

  apply({ action: 'answer', status: 429, grpcStatus: status.RESOURCE_EXHAUSTED });
  expect([await charge(), await echo('during'), applied]).toEqual([status.RESOURCE_EXHAUSTED, 'during', 1]);
  expect((await once(chat(), 'error'))[0].code).toBe(status.RESOURCE_EXHAUSTED);
  apply({ action: 'lose', mode: 'timeout' });
  expect([await charge(), applied]).toEqual([status.DEADLINE_EXCEEDED, 2]);
  apply(LOSE, { share: 0.5 });
  const codes = await Promise.all(Array.from({ length: 100 }, charge));
  expect(new Set(codes)).toEqual(new Set([status.OK, status.UNAVAILABLE]));
  lift();
  expect([await charge(), await echo('after')]).toEqual([status.OK, 'after']);

  const lost = 1 + codes.filter((code) => code === status.UNAVAILABLE).length;
  await until(() => expect(applied).toBe(103));
  expect(routes().find(({ route }) => route === 'POST /shop.v1.Pay/Charge')).toMatchObject({ calls: 104, answered: 1, lost });
  expect(counters()).toMatchObject({ connectionsTotal: 1, calls: { protocols: ['grpc'] } });
  expect(table.takeReport().totals[0]).toMatchObject({ name: 'shop.v1.Pay/Charge', calls: 104, errors: 1 + lost });
});
