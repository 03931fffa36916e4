import { createServer, type IncomingHttpHeaders, type ServerResponse } from 'node:http';
import { buffer } from 'node:stream/consumers';
import { expect, onTestFinished, test, vi } from 'vitest';
import { closeNow, listen } from '../../../runtime/listen.ts';
import { version } from '../../../runtime/package-files.ts';
import { VirtualClock } from '../../../runtime/virtual-clock.ts';
import { readRemoteWriteSettings } from '../../k6/push-settings.ts';
import { openRemoteWrite } from './remote-write.ts';

type Reply = number | ((response: ServerResponse) => void);

/** Opens an output with one sample. Its server gives these replies, and then accepts everything. */
async function open(replies: readonly Reply[], settings: Record<string, string> = {}, login = '') {
  const clock = new VirtualClock();
  const requests: { headers: IncomingHttpHeaders; body: string; atMs: number }[] = [];
  const server = createServer((request, response) => {
    void buffer(request).then((body) => {
      const reply = replies[requests.length] ?? 204;
      requests.push({ headers: request.headers, body: body.toString('hex'), atMs: clock.now() });
      if (typeof reply === 'number') response.writeHead(reply).end();
      else reply(response);
    });
  });
  onTestFinished(() => closeNow(server));
  const all = { SERVER_URL: `http://${login}127.0.0.1:${await listen(server)}/api/v1/write`, ...settings };
  const variables = Object.fromEntries(Object.entries(all).map(([name, value]) => [`K6_PROMETHEUS_RW_${name}`, value]));
  const output = openRemoteWrite(
    readRemoteWriteSettings(variables),
    { metrics: { orders: { type: 'counter', contains: 'default' } } },
    clock,
  );
  output.add([['orders', 0, 1, {}]]);
  /** Lets every pause pass at once. Resolves with the notes. */
  const close = async (): Promise<string[]> => {
    const schedule = clock.schedule.bind(clock);
    vi.spyOn(clock, 'schedule').mockImplementation((delayMs, callback) => {
      queueMicrotask(() => clock.advance(delayMs));
      return schedule(delayMs, callback);
    });
    await output.close?.();
    return output.notes();
  };
  return { clock, requests, close };
}

test.each<[string, Reply]>([
  ['500', 500],
  ['503', 503],
  ['429', 429],
  ["a proxy's error page", (response) => void response.writeHead(502).end('<html>')],
  ['a broken connection', (response) => void response.destroy()],
])('the same push is sent again after %s', async (_, reply) => {
  const { requests, close } = await open([reply]);
  expect(await close()).toEqual([]);
  expect(requests).toHaveLength(2);
  expect(requests[1]?.body).toBe(requests[0]?.body);
});

test.each([400, 401, 404])('a push is not retried after %i', async (status) => {
  const { requests, close } = await open([status]);
  expect(await close()).toEqual([expect.stringContaining(`so it lacks the totals: HTTP ${status}`)]);
  expect(requests).toHaveLength(1);
});

test('a server that stays down gets six attempts with growing pauses, and no stale markers', async () => {
  const { requests, close } = await open(Array<Reply>(20).fill(503), { STALE_MARKERS: 'true' });
  expect(await close()).toEqual([expect.stringMatching(/1 of 1 pushes .* lacks the totals: HTTP 503/)]);
  const pausesMs = requests.slice(1).map(({ atMs }, at) => atMs - Number(requests[at]?.atMs));
  expect(pausesMs.map((ms) => Math.floor(Math.log2(ms / 100)))).toEqual([0, 1, 2, 3, 4]);
});

test.each([
  ['3', [0, 3_000]],
  ['3600', [0]],
  ['Fri, 01 Jan 2100 00:00:00 GMT', [0]],
])('Retry-After: %s gives attempts at %j ms', async (header, times) => {
  const { requests, close } = await open([(response) => void response.writeHead(429, { 'retry-after': header }).end()]);
  await close();
  expect(requests.map(({ atMs }) => atMs)).toEqual(times);
});

test('the last push replaces one that is still being retried', async () => {
  const { clock, requests, close } = await open([503]);
  clock.advance(5_000);
  expect(await close()).toEqual([expect.stringMatching(/1 of 2 pushes .* the last had all totals/)]);
  expect(requests).toHaveLength(2);
});

test('reserved headers keep their values in any spelling, and get a note', async () => {
  const { requests, close } = await open([], {
    HTTP_HEADERS:
      'Content-Encoding:gzip,content-type:text/plain,X-Prometheus-Remote-Write-Version:2,Content-Length:1,X-Scope-OrgID:shop',
    'HEADERS_USER-AGENT': 'mine',
  });
  expect(await close()).toEqual(Array(5).fill(expect.stringContaining('reserves the header')));
  expect(requests[0]?.headers).toMatchObject({
    'content-encoding': 'snappy',
    'content-type': 'application/x-protobuf',
    'user-agent': `windtunnel/${version()}`,
    'x-prometheus-remote-write-version': '0.1.0',
    'x-scope-orgid': 'shop',
  });
});

test.each<[Record<string, string>, string]>([
  [{}, `Basic ${btoa('ada:marked@+1')}`],
  [{ USERNAME: 'bob', PASSWORD: 'b' }, `Basic ${btoa('bob:b')}`],
  [{ BEARER_TOKEN: 't' }, 'Bearer t'],
  [{ HTTP_HEADERS: 'Authorization:Key k' }, 'Key k'],
])('a login in the URL with the settings %j sends %s', async (settings, authorization) => {
  const { requests, close } = await open([401], settings, 'ada:marked%40+1@');
  expect(await close()).toEqual([expect.stringContaining('http://***@127.0.0.1')]);
  expect(requests[0]?.headers.authorization).toBe(authorization);
});
