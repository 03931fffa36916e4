import { once } from 'node:events';
import { createServer } from 'node:net';
import { gzipSync } from 'node:zlib';
import { Profile, StringTable } from 'pprof-format';
import { expect, test } from 'vitest';
import { systemClock } from '../../../runtime/clock.ts';
import { GoRequestProfiler } from './go-requests.ts';

function encodeProfile() {
  const stringTable = new StringTable();
  return new Profile({
    stringTable,
    sampleType: [{ type: stringTable.dedup('cpu'), unit: stringTable.dedup('nanoseconds') }],
    function: [{ id: 1, name: stringTable.dedup('main.merge'), filename: stringTable.dedup('/src/main.go') }],
    location: [{ id: 1, line: [{ functionId: 1, line: 7 }] }],
    sample: [{ locationId: [1], value: [1e7] }],
  }).encode();
}

/** Profiles two requests. Like Go, the server responds once the client has closed its half. */
async function profile(status, body) {
  let asked = 0;
  await using server = createServer({ allowHalfOpen: true }, (socket) => {
    asked++;
    socket.on('error', () => {}).resume();
    socket.on('end', () => socket.end(Buffer.concat([Buffer.from(`HTTP/1.0 ${status}\r\n\r\n`), body])));
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const origins = [`http://127.0.0.1:${server.address().port}`];
  const profiler = new GoRequestProfiler([{ service: 'api', origins }], { find: () => 'api/main.go' }, systemClock);
  const take = async () => (await (await profiler.begin())()).get('api');
  return { taken: [await take(), await take()], asked, notes: profiler.notes };
}

test('each request gets a profile of its own', async () => {
  const one = { samples: [{ ms: 10, stack: [{ name: 'main.merge', file: 'api/main.go', runningLine: 7 }] }] };
  expect(await profile('200 OK', gzipSync(encodeProfile()))).toMatchObject({ taken: [one, one], notes: [] });
});

test.each([
  ['404 Not Found', 'HTTP 404'],
  ['200 OK', 'not a pprof profile'],
])('a program that responds with %s and a page is asked only once', async (status, reason) => {
  expect(await profile(status, Buffer.from('<html>'))).toEqual({
    taken: [undefined, undefined],
    asked: 1,
    notes: [expect.stringContaining(reason)],
  });
});
