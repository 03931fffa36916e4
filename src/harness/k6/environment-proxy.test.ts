import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { createServer as createSecureServer } from 'node:https';
import { connect } from 'node:net';
import { join } from 'node:path';
import type { TLSSocket } from 'node:tls';
import { afterEach, expect, onTestFinished, test, vi } from 'vitest';
import { WebSocketServer } from 'ws';
import { listen } from '../../runtime/listen.ts';
import { chooseProxy } from './environment-proxy.ts';
import { GIVEN_NAMES } from './given-variables.ts';
import { openServer, runScript } from './testing/run-script.ts';

afterEach(() => void vi.unstubAllEnvs());

test.each<[string, Record<string, string>, string | undefined]>([
  ['http://shop.test', { HTTP_PROXY: 'a:1', http_proxy: 'b:1', HTTPS_PROXY: 'c:1' }, 'http://a:1'],
  ['http://shop.test', { HTTP_PROXY: '', http_proxy: 'http://b:1' }, 'http://b:1'],
  ['https://shop.test', { HTTP_PROXY: 'a:1', https_proxy: 'c:1' }, 'http://c:1'],
  ['https://shop.test', { HTTP_PROXY: 'a:1' }, undefined],
  ['http://localhost:3000', { HTTP_PROXY: 'a:1' }, undefined],
  ['http://127.0.0.9', { HTTP_PROXY: 'a:1' }, undefined],
  ['http://[::1]:80', { HTTP_PROXY: 'a:1' }, undefined],
  ['http://shop.test', { HTTP_PROXY: 'a:1', [GIVEN_NAMES]: 'HTTP_PROXY' }, undefined],
])('%s with %j has the proxy %s', (url, environment, proxy) => {
  expect(chooseProxy(new URL(url), environment)).toMatchObject(proxy === undefined ? { kind: 'direct' } : { url: proxy });
});

test.each([
  ['*', ['shop.test', '10.1.2.3'], []],
  ['other.test, SHOP.test', ['shop.test', 'api.shop.test:81'], ['myshop.test']],
  ['.shop.test', ['api.shop.test'], ['shop.test']],
  ['*.shop.test', ['api.shop.test'], ['shop.test']],
  ['shop.test:80', ['shop.test'], ['shop.test:81']],
  ['10.0.0.0/8,fd00::/8', ['10.1.2.3', '[fd00::1]'], ['11.1.2.3', 'shop.test']],
  ['10.1.2.3:81,fd00:0::1,[fd00::2]:81', ['10.1.2.3:81', '[fd00::1]', '[fd00::2]:81'], ['10.1.2.3', '[fd00::2]']],
  [',2.3,10.0.0.0/99,:80', [], ['10.1.2.3', 'shop.test']],
])('NO_PROXY=%s exempts %j, and not %j', (exceptions, direct, proxied) => {
  const isDirect = (host: string) =>
    chooseProxy(new URL(`http://${host}`), { HTTP_PROXY: 'a:1', no_proxy: exceptions }).kind === 'direct';
  expect([...direct, ...proxied].filter(isDirect)).toEqual(direct);
});

const PEM = readFileSync(join(import.meta.dirname, '../workloads/testing/server.pem'));

/** Starts a TLS server that records the name that each request's connection asked for. */
async function openSecureServer(): Promise<{ port: number; names: unknown[] }> {
  const names: unknown[] = [];
  const server = createSecureServer({ key: PEM, cert: PEM }, ({ socket }, response) => {
    names.push((socket as TLSSocket).servername);
    response.end();
  });
  new WebSocketServer({ server }).on('connection', (socket, request) => {
    names.push((request.socket as TLSSocket).servername);
    socket.close();
  });
  onTestFinished(() => server.close().closeAllConnections());
  return { port: await listen(server), names };
}

function setVariables(variables: Readonly<Record<string, string>>): void {
  for (const name of ['HTTP_PROXY', 'HTTPS_PROXY', 'NO_PROXY']) {
    vi.stubEnv(name, variables[name]);
    vi.stubEnv(name.toLowerCase(), undefined);
  }
}

const scriptOf = (options: object, body: string): string =>
  `import http from 'k6/http'; import ws from 'k6/ws'; export const options = ${JSON.stringify(options)}; export default () => { ${body} }`;

test('requests and WebSockets of a script go through the proxies, apart from the exempt ones', async () => {
  const [direct, secure] = [await openServer(), await openSecureServer()];
  const seen: string[] = [];
  const proxy = createServer(({ method, url, headers }, response) => {
    seen.push(`${method} ${url} ${headers['proxy-authorization']}`);
    response.end();
  }).on('connect', ({ url }, client) => {
    seen.push(`CONNECT ${url}`);
    const server = connect(secure.port, '127.0.0.1', () => client.write('HTTP/1.1 200 OK\r\n\r\n'));
    for (const socket of [client, server]) socket.on('error', () => {});
    server.pipe(client).pipe(server);
  });
  onTestFinished(() => proxy.close().closeAllConnections());
  const address = `127.0.0.1:${await listen(proxy)}`;
  setVariables({ HTTP_PROXY: `http://me:pw@${address}`, HTTPS_PROXY: address, NO_PROXY: 'exempt.test' });
  // If the proxy were ignored, `hosts` would keep the requests on this machine.
  const hosts = { 'exempt.test': direct.address, 'shop.test': '127.0.0.1' };
  const { errors, notes } = await runScript(
    scriptOf(
      { hosts, insecureSkipTLSVerify: true },
      `http.get('http://shop.test:1/a'); http.post('http://shop.test:1/b', 'x'); http.get('https://shop.test:1/');
      ws.connect('wss://shop.test:2/', () => {}); http.get('http://exempt.test/c'); http.get('${direct.origin}/d')`,
    ),
  );
  const login = `Basic ${btoa('me:pw')}`;
  expect(errors).toEqual([]);
  expect(seen).toEqual([
    `GET http://shop.test:1/a ${login}`,
    `POST http://shop.test:1/b ${login}`,
    'CONNECT shop.test:1',
    'CONNECT shop.test:2',
  ]);
  expect([secure.names, direct.lines()]).toEqual([
    ['shop.test', 'shop.test'],
    ['GET /c', 'GET /d'],
  ]);
  expect(notes).toContain("the script's requests go through the proxy of HTTP_PROXY, unless NO_PROXY names their host");
});

test('a SOCKS proxy is refused without its password, and is not bypassed', async () => {
  const direct = await openServer();
  setVariables({ HTTP_PROXY: 'socks5://me:correct-horse@127.0.0.1:1' });
  const run = await runScript(scriptOf({ hosts: { 'shop.test': direct.address } }, "http.get('http://shop.test/')"));
  const told = JSON.stringify([run.errors, run.notes, run.result]);
  expect(told).toContain('HTTP_PROXY must be the URL of an HTTP proxy');
  expect(told).not.toContain('horse');
  expect(direct.lines()).toEqual([]);
});

test("a service of the system is reached without the proxy, and TLS gets the script's name for it", async () => {
  const { port, names } = await openSecureServer();
  setVariables({ HTTPS_PROXY: '127.0.0.1:1' });
  const member = `127.0.0.1:${port}`;
  await runScript(scriptOf({ insecureSkipTLSVerify: true }, "http.get('https://api/'); ws.connect('wss://api/', () => {})"), {
    addresses: { endpoints: [], httpEndpoints: [member], services: { api: [member] } },
  });
  expect(names).toEqual(['api', 'api']);
});
