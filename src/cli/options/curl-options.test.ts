// Pasted commands: a server must receive the same from `windtunnel http` as from curl.

import { execFile, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { createServer as createH2cServer, createSecureServer } from 'node:http2';
import { type AddressInfo, connect, type Server, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { afterAll, describe, expect, test } from 'vitest';
import type { HttpWorkload } from '../../harness/scenario/scenario.ts';
import { sendOnce } from '../../harness/workloads/testing/servers.ts';
import { parseInvocation } from '../command.ts';
import { http, httpRequest, urlIn } from '../commands/http.ts';

const folder = mkdtempSync(join(tmpdir(), 'windtunnel-curl-'));
const saved = (name: string, content: string | Buffer) => (writeFileSync(join(folder, name), content), join(folder, name));
const TESTING = resolve(import.meta.dirname, '../../harness/workloads/testing');
const PEM = readFileSync(join(TESTING, 'server.pem'));

const seen: Record<string, unknown>[] = [];

/** Records a request. `/to/307?URL` redirects. Defaults that differ from curl's are left out. */
function record(request: IncomingMessage, response: ServerResponse) {
  const all = Object.entries(request.headers).filter(([name, value]) => {
    const isDefault =
      (name === 'user-agent' && /^(curl|windtunnel)\//.test(String(value))) || (name === 'accept' && value === '*/*');
    return !isDefault && !['connection', 'proxy-connection', 'content-length'].includes(name);
  });
  void buffer(request).then((bytes) => {
    const boundary = /boundary=(.+)/.exec(request.headers['content-type'] ?? '')?.[1] ?? 'no boundary';
    const [headers, body] = [JSON.stringify(Object.fromEntries(all)), bytes.toString('latin1')].map((text) =>
      text.replaceAll(boundary, 'B'),
    );
    seen.push({ version: request.httpVersion, method: request.method, url: request.url, headers: JSON.parse(headers), body });
    const [, status, location] = /\/to\/(\d+)\?(.*)/.exec(request.url ?? '') ?? [];
    if (status !== undefined) response.writeHead(Number(status), { location });
    response.end();
  });
}

const servers: Server[] = [];
const sockets = new Set<Socket>();
async function portOf(server: Server) {
  servers.push(server.on('connection', (socket) => sockets.add(socket)));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return (server.address() as AddressInfo).port;
}
afterAll(() => {
  for (const socket of sockets) socket.destroy();
  for (const server of servers) server.close();
  rmSync(folder, { recursive: true, force: true });
});

const [port, other] = [await portOf(createServer(record)), await portOf(createServer(record))];
const secure = await portOf(createSecureServer({ key: PEM, cert: PEM, allowHTTP1: true }, record));
const h2c = await portOf(createH2cServer(record));
/** Answers whole URLs itself, and makes tunnels to this machine only. */
const proxy = await portOf(
  createServer(record).on('connect', ({ url = '', headers }, client) => {
    seen.push({ tunnel: url, login: headers['proxy-authorization'] });
    if (headers['proxy-authorization'] === undefined) return void client.end('HTTP/1.1 407 Log in\r\n\r\n');
    const server = connect(
      Number(url.split(':')[1]),
      '127.0.0.1',
      () => client.write('HTTP/1.1 200 OK\r\n\r\n') && server.pipe(client).pipe(server),
    );
    for (const socket of [client, server]) sockets.add(socket.on('error', () => {}));
  }),
);
const at = `http://127.0.0.1:${port}`;

async function workloadOf(args: readonly string[]) {
  const invocation = parseInvocation(http, args);
  return (await httpRequest(urlIn(invocation), invocation)).workload as HttpWorkload;
}

const hasCurl = spawnSync('curl', ['--version']).status === 0;
if (!hasCurl) process.stderr.write('\n!!! SKIPPED: pasted commands were NOT compared with curl: there is none on PATH\n\n');

const headers = (...lines: string[]) => lines.flatMap((line) => ['-H', line]);
const MULTIPART =
  '------WebKitFormBoundaryX\r\nContent-Disposition: form-data; name="a"\r\n\r\n1\r\n------WebKitFormBoundaryX--\r\n';
const LOGIN = ['-u', 'me:pw', '-H', 'Cookie: a=1'];
const FAR = `${at}/to/302?http://127.0.0.1:${other}/to/301?/end`;
const COOKIES = [
  '# Netscape HTTP Cookie File',
  '#HttpOnly_127.0.0.1\tFALSE\t/cart\tFALSE\t0\ta\t1',
  '127.0.0.1\tFALSE\t/car\tFALSE\t0\tb\t2',
  '127.0.0.1\tFALSE\t/\tFALSE\t9\tc\t3',
  'shop.test\tFALSE\t/\tFALSE\t0\td\t4',
  '',
];

describe.skipIf(!hasCurl)('curl sends the same', () => {
  test.each<[string, string[]]>([
    [
      'Chrome: JSON',
      [
        `${at}/a?b\\[0\\]=\\{1\\}`,
        '-X',
        'PATCH',
        ...headers(
          'accept: application/json, text/plain, */*',
          'content-type: application/json',
          'sec-ch-ua: "Chromium";v="140"',
          'user-agent: Mozilla/5.0 (X11)',
        ),
        '-b',
        'sid=a%3Db; theme=dark',
        '--data-raw',
        '{"tea":"grün"}',
        '--insecure',
      ],
    ],
    [
      'Chrome: a form',
      [
        '--url',
        `${at}/a`,
        ...headers('content-type: multipart/form-data; boundary=----WebKitFormBoundaryX'),
        '--data-raw',
        MULTIPART,
      ],
    ],
    [
      'Firefox: an empty POST',
      [
        `${at}/a?b[]=1`,
        '--globoff',
        '--compressed',
        '-X',
        'POST',
        ...headers('Accept-Encoding: gzip, br', 'Connection: keep-alive', 'Content-Length: 0', 'TE: trailers', 'Priority: u=0'),
      ],
    ],
    [
      'Firefox: a form',
      [
        `${at}/a`,
        '-X',
        'POST',
        ...headers('Content-Type: multipart/form-data; boundary=----WebKitFormBoundaryX'),
        '--data-binary',
        MULTIPART,
      ],
    ],
    ['Firefox: HEAD', [`${at}/a`, '-I']],
    ['--json', [at, '--json', '{"a":', '--json', `@${saved('rest', '1}\n')}`]],
    ['--compressed, -A and -e', [at, '-sS', '--compressed', '-A', 'tëst', '-e', 'http://a/']],
    ['no User-Agent', [at, '-H', 'User-Agent:']],
    ['other methods', [at, '-X', 'PROPFIND', '-d', 'a=1']],
    ['-G', [`${at}/?z=1`, '-G', '-d', 'a=1', '--data-urlencode', 'b=x#y&z']],
    [
      '--data-urlencode',
      [at, '--data-urlencode', 'a=b c&ü=~*', '--data-urlencode', `f@${saved('text', 'x\ny')}`, '--data-urlencode', '=a=b'],
    ],
    [
      '-F with text',
      [
        at,
        '-F',
        'a=1\n2',
        '-F',
        'b="x;\\"y"',
        '-F',
        'c={};type=application/json',
        '--form-string',
        'd=@x;y',
        '-F',
        `e=<${saved('e.txt', 'é')}`,
      ],
    ],
    [
      '-F with files',
      [
        at,
        '-F',
        `a=@${saved('a.PNG', Buffer.from([0, 255, 13]))}`,
        '-F',
        `b=@"${saved('b;c', 'windtunnel-form-boundary')}"`,
        '-F',
        `c=@${saved('c', '1')};type=text/csv;charset=utf-8;filename=x y.csv`,
      ],
    ],
    ['a file of cookies', [`${at}/cart/1`, '-b', saved('cookies', COOKIES.join('\n'))]],
    ...[301, 302, 303, 307, 308].map((status): [string, string[]] => [
      `-L with ${status}`,
      [`${at}/to/${status}?../end?a=1`, '-L', '-d', 'a=1', ...LOGIN, '-H', 'X-A: 1'],
    ]),
    ['-L to another server', [FAR, '-L', ...LOGIN, '-H', 'Accept-Language: de']],
    ['--resolve', [`http://shop.test:${port}/a`, '--resolve', `shop.test:${port}:127.0.0.1`]],
    ['--resolve with TLS', [`https://shop.test:${secure}/a`, '--resolve', `shop.test:${secure}:127.0.0.1`, '-k', '--http1.1']],
    ['-x', ['http://shop.test/a?b', '-x', `me:p%40w@127.0.0.1:${proxy}`, '-d', 'a=1']],
    [
      '-x with TLS',
      [
        `https://server.test:${secure}/a`,
        '-x',
        `http://me:pw@127.0.0.1:${proxy}`,
        '--cacert',
        join(TESTING, 'ca.pem'),
        '--http1.1',
      ],
    ],
    [
      '-x with HTTP/2',
      [
        `https://shop.test:${secure}/a`,
        '-x',
        `http://me:pw@127.0.0.1:${proxy}`,
        '-k',
        '--http2',
        ...headers('TE: trailers', 'Connection: keep-alive'),
      ],
    ],
  ])('%s', { tags: 'heavy' }, async (_, args) => {
    seen.length = 0;
    await promisify(execFile)('curl', ['-q', '--silent', ...args], { env: { PATH: process.env['PATH'] } });
    const ofCurl = seen.splice(0);
    expect(await sendOnce(await workloadOf(['curl', ...args]))).toMatchObject({ outcome: 'ok' });
    expect(ofCurl).not.toEqual([]);
    expect(seen).toEqual(ofCurl);
  });
});

test("unlike curl's, -L keeps a header that may hold a secret from another server", async () => {
  seen.length = 0;
  expect(await sendOnce(await workloadOf(['curl', FAR, '-L', '-H', 'X-A: 1']))).toMatchObject({ outcome: 'ok' });
  expect(seen.map((request) => request['headers'])).toEqual([
    { host: `127.0.0.1:${port}`, 'x-a': '1' },
    { host: `127.0.0.1:${other}` },
    { host: `127.0.0.1:${other}` },
  ]);
});

test('a tunnel carries HTTP/2 without TLS; one that is refused, or leads to a wrong certificate, fails', async () => {
  const through = async (login: string, ...args: string[]) =>
    sendOnce(await workloadOf([...args, '-x', `${login}127.0.0.1:${proxy}`]));
  expect(await through('a:b@', `http://shop.test:${h2c}/`, '--http2')).toMatchObject({ outcome: 'ok' });
  expect(await through('', `https://shop.test:${secure}/`, '-d', 'a')).toMatchObject({
    outcome: 'fail',
    code: 'PROXY_REFUSED',
    message: expect.stringContaining('407'),
  });
  expect(await through('a:b@', `https://shop.test:${secure}/`, '--cacert', join(TESTING, 'ca.pem'))).toMatchObject({
    code: 'ERR_TLS_CERT_ALTNAME_INVALID',
  });
});

test.each([
  [['-F', 'a=1', '-d', 'b=2'], /--form cannot be used with --data/],
  [['-F', 'a'], /--form takes NAME=VALUE/],
  [['-F', 'a=b;c'], /write --form-string/],
  [['-F', 'a=@/nonexistent'], /--form @\/nonexistent: ENOENT/],
  [['-b', '{"a":"="}'], /for a body as in autocannon, write --data/],
  [['-b', saved('no-cookies', 'a b\n')], /line 1 is not a cookie/],
  [['--resolve', 'a:80:b'], /--resolve takes a host, a port and one IP address/],
  [['-x', 'socks5://127.0.0.1:1'], /--proxy takes an HTTP proxy/],
  [['-X', 'CONNECT'], /other than CONNECT/],
  [['-s', '30s:10'], /for k6's -s, write --stage/],
])('%j is refused', async (args, message) => {
  await expect(workloadOf([at, ...args])).rejects.toThrow(message);
});
