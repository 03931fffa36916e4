// The options for connections, which the http workload, flows and checked clients must all obey.

import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { createServer as createH2cServer, createSecureServer as createSecureH2Server } from 'node:http2';
import { createServer as createSecureServer } from 'node:https';
import { type AddressInfo, connect, type Server, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TLSSocket } from 'node:tls';
import { afterAll, beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { WebSocketServer } from 'ws';
import { exchangeLines } from '../../report/text/exchange-lines.ts';
import { withoutSecrets } from '../../result/storage/secrets.ts';
import { validateScenario } from '../../scenario/validate.ts';
import type { Call } from '../action.ts';
import { PinnedHttp } from '../checked/members.ts';
import { openWebSocket } from '../clients/open-websocket.ts';
import { clientsOptions } from '../clients/options.ts';
import type { DriverContext } from '../driver.ts';
import type { ShownRequest } from '../measures.ts';
import type { Answer } from '../operation.ts';
import { contextOf, driverOf } from '../testing/driver-of.ts';
import { flowOf } from '../testing/flow-of.ts';
import { closedPort, sendOnce } from '../testing/servers.ts';
import type { HttpTransportOptions } from './transport-options.ts';

const TESTING = join(import.meta.dirname, '../testing');
const PEM = readFileSync(join(TESTING, 'server.pem'));
const tls = { ca: join(TESTING, 'ca.pem') };
const PASSWORD = 'correct-horse';
const LOGIN = `Basic ${btoa(`me:${PASSWORD}`)}`;

/** The requests that the servers have received, as 'server host url'. */
const seen: string[] = [];
beforeEach(() => void seen.splice(0));

const servers: Server[] = [];
const sockets = new Set<Socket>();
const folder = mkdtempSync(join(tmpdir(), 'windtunnel-transport-'));
afterAll(() => {
  for (const socket of sockets) socket.destroy();
  for (const server of servers) server.close();
  rmSync(folder, { recursive: true, force: true });
});

async function listen(server: Server, path?: string): Promise<number> {
  servers.push(server.on('connection', (socket) => sockets.add(socket)));
  await once(path === undefined ? server.listen(0, '127.0.0.1') : server.listen(path), 'listening');
  return (server.address() as AddressInfo).port;
}

/** Returns a listener that records each request. The path `/old` redirects to `/new`. */
function recordAs(name: string) {
  return ({ url = '', headers }: IncomingMessage, response: ServerResponse): void => {
    const login = headers['proxy-authorization'];
    // Only the proxy may get a login, and it must get one.
    if (login !== (name === 'proxy' ? LOGIN : undefined)) return void response.writeHead(407).end(`refused: ${login}`);
    seen.push(`${name} ${headers.host ?? String(headers[':authority'])} ${url}`);
    if (url.endsWith('/old')) response.writeHead(307, { location: '/new' });
    response.end();
  };
}

const plainServer = createServer(recordAs('plain'));
const plain = await listen(plainServer);
const secure = await listen(createSecureServer({ key: PEM, cert: PEM }, recordAs('secure')));
const h2c = await listen(createH2cServer(recordAs('h2c') as never));
const socketPath = join(folder, 'api.sock');
await listen(createServer(recordAs('socket')), socketPath);
/** The proxy answers plain requests itself, and its tunnels lead only to the servers above. */
const proxyPort = await listen(
  createServer(recordAs('proxy')).on('connect', ({ url = '', headers }, client) => {
    if (headers['proxy-authorization'] !== LOGIN) return void client.end('HTTP/1.1 407 Log in\r\n\r\n');
    seen.push(`tunnel ${url}`);
    const server = connect(url.endsWith(`:${h2c}`) ? h2c : secure, '127.0.0.1', () => {
      client.write('HTTP/1.1 200 OK\r\n\r\n');
      server.pipe(client).pipe(server);
    });
    for (const socket of [client, server]) sockets.add(socket.on('error', () => {}));
  }),
);
const proxy = `http://me:${PASSWORD}@127.0.0.1:${proxyPort}`;
/** If an option were ignored, a request to this origin would be refused on this machine. */
const nowhere = await closedPort();

/** Prepares a sender, and returns a function that sends one POST request as a user. */
type Connect = (
  url: string,
  options: HttpTransportOptions,
  more?: Partial<DriverContext>,
) => Promise<(user?: number) => Promise<Answer>>;

const { signal } = new AbortController();

const connectWorkload: Connect = async (url, options, more) => {
  const driver = await driverOf({ kind: 'http', url, body: 'a', followRedirects: true, ...options }, more);
  onTestFinished(() => driver.close());
  return (user = 0) => driver.invoke({ operation: 'POST', iteration: 0, user }, signal);
};

const connectFlow: Connect = async (url, options, more) => {
  const clients = clientsOptions.parse({ http: options });
  return (await flowOf(({ http }) => http.post(url, { body: 'a' }), { clients, ...more })).as;
};

const connectCheckedClient: Connect = async (url, options, more) => {
  const driver = await driverOf<Call>(
    {
      kind: 'set',
      client: ({ http }) => ({ add: () => http.post(url, { redirects: 1 }), readAll: () => Promise.resolve([]) }),
    },
    { clients: clientsOptions.parse({ http: options }), preparesSystem: false, ...more },
  );
  onTestFinished(() => driver.close());
  return (user = 0) => driver.invoke({ kind: 'call', workload: 'set', operation: 'add', value: 1, user }, signal);
};

describe.each([
  ['the http workload', connectWorkload],
  ['a flow', connectFlow],
  ['a checked client', connectCheckedClient],
])('%s', (_, connectSender) => {
  const send = async (...given: Parameters<Connect>): Promise<Answer> => (await connectSender(...given))();

  test.each<[string, string, HttpTransportOptions, string[]]>([
    ['socketPath', `http://${nowhere}/a`, { socketPath }, [`socket ${nowhere} /a`]],
    ['hosts', `http://server.test:${plain}/a`, { hosts: { 'server.test': '127.0.0.1' } }, [`plain server.test:${plain} /a`]],
    [
      'hosts with a port and TLS',
      `https://server.test:${secure}/a`,
      { hosts: { [`server.test:${secure}`]: '127.0.0.1' }, tls },
      [`secure server.test:${secure} /a`],
    ],
    [
      'a proxy, also after a redirect',
      `http://${nowhere}/old`,
      { proxy },
      [`proxy ${nowhere} http://${nowhere}/old`, `proxy ${nowhere} http://${nowhere}/new`],
    ],
    [
      'a tunnel for TLS',
      `https://127.0.0.1:${secure}/a`,
      { proxy, tls },
      [`tunnel 127.0.0.1:${secure}`, `secure 127.0.0.1:${secure} /a`],
    ],
    [
      'a tunnel for HTTP/2',
      `http://127.0.0.1:${h2c}/a`,
      { proxy, http2: true },
      [`tunnel 127.0.0.1:${h2c}`, `h2c 127.0.0.1:${h2c} /a`],
    ],
  ])('uses %s', async (_name, url, options, expected) => {
    expect(await send(url, options)).toMatchObject({ outcome: 'ok' });
    expect(seen).toEqual(expected);
  });

  test('opens no more connections than `connections` allows', async () => {
    const before = sockets.size;
    const sendAs = await connectSender(`http://127.0.0.1:${plain}/a`, { connections: 2 });
    const answers = await Promise.all([0, 1, 2, 3, 4, 5].map(sendAs));
    expect(answers.map(({ outcome }) => outcome)).toEqual(Array(6).fill('ok'));
    expect(sockets.size - before).toBe(2);
  });

  const wrongLogin = proxy.replace(PASSWORD, 'wrong-horse');
  test.each<[string, string, HttpTransportOptions, string]>([
    ['a socket that does not exist', `http://127.0.0.1:${plain}/`, { socketPath: join(folder, 'none') }, 'ENOENT'],
    ['a proxy that is down', `http://127.0.0.1:${plain}/`, { proxy: `http://me:${PASSWORD}@${nowhere}` }, 'ECONNREFUSED'],
    ['a proxy that repeats a wrong login', `http://127.0.0.1:${plain}/`, { proxy: wrongLogin }, 'HTTP_407'],
    ['a refused tunnel', `https://127.0.0.1:${secure}/`, { proxy: wrongLogin, tls }, 'PROXY_REFUSED'],
    [
      'the certificate of another host',
      `https://other.test:${secure}/`,
      { hosts: { 'other.test': '127.0.0.1' }, tls },
      'ERR_TLS_CERT_ALTNAME_INVALID',
    ],
  ])('fails definitely, and shows no password, for %s', async (_name, url, options, code) => {
    const answer = await send(url, options);
    expect(answer).toMatchObject({ outcome: 'fail', code });
    expect(JSON.stringify(answer)).not.toMatch(new RegExp(`horse|${btoa('me:wrong-horse').slice(0, 12)}`));
    expect(seen).toEqual([]);
  });

  test('prints each request of a redirect for --once, without the login of the proxy', async () => {
    const shown: ShownRequest[] = [];
    await send(`http://${nowhere}/old`, { proxy }, { transcript: (request) => void shown.push(request) });
    expect(shown.map(({ status }) => status)).toEqual(['307', '200']);
    expect(shown.flatMap(exchangeLines).filter((line) => line.includes('proxy-authorization'))).toEqual(
      Array(2).fill('  > proxy-authorization: Basic ***'),
    );
  });
});

describe.each([false, true])('with http2: %s, a Host header', (http2) => {
  async function sendWithHost(host: string, name: string, more: object = {}): Promise<[string, unknown[]]> {
    const names: unknown[] = [];
    const server = createSecureH2Server({ key: PEM, cert: PEM, allowHTTP1: true }, ({ socket, headers }, response) => {
      names.push((socket as TLSSocket).servername, headers.host ?? headers[':authority']);
      response.end();
    });
    const url = `https://${name}:${await listen(server)}/`;
    const answer = await sendOnce({
      kind: 'http',
      url,
      http2,
      headers: { Host: host },
      hosts: { [name]: '127.0.0.1' },
      tls: { ...tls, ...more },
    });
    return [answer.outcome === 'ok' ? 'ok' : answer.code, names];
  }

  test('does not change the name that TLS sends and checks', async () => {
    expect(await sendWithHost('other.test', 'server.test')).toEqual(['ok', ['server.test', 'other.test']]);
    expect(await sendWithHost('server.test', 'other.test')).toEqual(['ERR_TLS_CERT_ALTNAME_INVALID', []]);
  });

  test('does not override tls.serverName', async () => {
    expect(await sendWithHost('a.test', 'b.test', { serverName: 'server.test' })).toEqual(['ok', ['server.test', 'a.test']]);
  });
});

test('a Host header does not change the name that TLS checks for a WebSocket', async () => {
  const server = createSecureServer({ key: PEM, cert: PEM });
  new WebSocketServer({ server }).on('error', () => {});
  const url = `wss://127.0.0.1:${await listen(server)}/`;
  const headers = { host: 'other.test' };
  expect(await sendOnce({ kind: 'websocket', url, headers, tls })).toMatchObject({ outcome: 'ok' });
  const flow = await flowOf(({ http }) => openWebSocket(http, url, { headers }), {
    clients: clientsOptions.parse({ http: { tls } }),
  });
  expect(await flow.as()).toMatchObject({ outcome: 'ok' });
});

test('a request through socketPath does not count as a read of the member that its URL names', () => {
  const isUsedWith = (http: HttpTransportOptions): boolean => {
    const pin = { name: 'api-1', service: 'system', address: nowhere, isUsed: false };
    new PinnedHttp(pin, contextOf({ clients: clientsOptions.parse({ http }) })).connectionsTo(`http://${nowhere}`);
    return pin.isUsed;
  };
  expect([isUsedWith({}), isUsedWith({ socketPath })]).toEqual([true, false]);
});

describe.each(['loads.a.workload', 'clients.http'])('the options of %s', (path) => {
  const validate = (options: object) => {
    const isClient = path === 'clients.http';
    const workload = { kind: 'http', url: '/', ...(!isClient && options) };
    const loads = { a: { executor: 'constant-vus', vus: 1, duration: '10s', workload } };
    return validateScenario({ name: 'test', description: 'A test.', loads, clients: { http: isClient ? options : {} } }, 'test');
  };
  const MUST_BE_PROXY = ".proxy must be the URL of an HTTP proxy such as 'http://127.0.0.1:3128'";

  test.each([
    [{ proxy: 'socks5://me:pw@127.0.0.1:1080' }, `${MUST_BE_PROXY}, not 'socks5://***@127.0.0.1:1080'`],
    [{ proxy: 'me:p@w@127.0.0.1:3128' }, `${MUST_BE_PROXY}, not '***@127.0.0.1:3128'`],
    [{ proxy: new URL('http://me:pw@127.0.0.1') }, '.proxy has to be text: pass the href of the URL object'],
    [{ proxy: 3128 }, `${MUST_BE_PROXY}, not 3128`],
    [{ proxy: 'http://me:pw@127.0.0.1:port' }, ".proxy must be a URL, not 'http://***@127.0.0.1:port'"],
    [
      { proxy: 'http://me:12/pw@127.0.0.1' },
      ".proxy must have '/', '?' and '#' percent-encoded in its name and password, not 'http://***@127.0.0.1'",
    ],
    [{ proxy, socketPath }, ' must not have both proxy and socketPath'],
    [
      { hosts: { 'http://shop.test': '127.0.0.1' } },
      ".hosts['http://shop.test'] has a URL as its key: write 'host' or 'host:port'",
    ],
    [{ hosts: { 'shop.test': 'localhost' } }, ".hosts['shop.test'] must be an IP address, not 'localhost'"],
    [{ socketPath: ' ' }, ".socketPath must be the path of a unix socket, not ' '"],
    [{ connections: 0 }, '.connections must be a whole number from 1 to 10,000, not 0'],
  ])('are refused, without a password in the message: %#', (options, problem) => {
    expect(() => validate(options)).toThrow(expect.objectContaining({ problems: [`test: ${path}${problem}`] }));
  });

  test('are stored without the password of the proxy', () => {
    const stored = JSON.stringify(withoutSecrets(JSON.parse(JSON.stringify(validate({ proxy })))));
    expect(stored).toContain(`"proxy":"http://***@127.0.0.1:${proxyPort}"`);
    expect(stored).not.toContain(PASSWORD);
  });
});
