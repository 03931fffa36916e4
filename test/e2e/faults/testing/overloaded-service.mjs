// A store, a cache and an API. The store's capacity is 30 calls a second, and comes from waits, so a busy machine does not change
// it. The store also works on calls that their caller has given up. The argument chooses the program.

import { existsSync, writeFileSync } from 'node:fs';
import { Agent, createServer, request } from 'node:http';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';

const { PORT, STORE, CACHE, MARKER } = process.env;
const KEYS = 200;
const agent = new Agent({ keepAlive: true });

function call(address, path, timeoutMs) {
  const signal = timeoutMs && AbortSignal.timeout(timeoutMs);
  return new Promise((resolve, reject) =>
    request(`http://${address}${path}`, { agent, signal }, resolve).on('error', reject).end(),
  ).then(text);
}

let pending = 0;
async function readOrRefuse() {
  if (pending >= 10) throw new Error('too many calls');
  pending++;
  return call(STORE, '/').finally(() => pending--);
}

const readInTime = () => call(STORE, '/', 500);

let requests = 0;
async function readThroughCache(read) {
  const key = requests++ % KEYS;
  if ((await call(CACHE, `/get/${key}`, 1_000).catch(() => '')) === 'true') return;
  await read();
  await call(CACHE, `/set/${key}`, 1_000).catch(() => {});
}

let freeMs = 0;
// The cache is warm at its first start only.
const isWarm = MARKER !== undefined && !existsSync(MARKER);
if (isWarm) writeFileSync(MARKER, '');
const cached = new Set();

const PROGRAMS = {
  store() {
    freeMs = Math.max(freeMs, performance.now()) + 1_000 / 30;
    return sleep(freeMs - performance.now());
  },
  async cache(path) {
    const [, command, key] = path.split('/');
    if (command === 'set') cached.add(key);
    return String(isWarm || cached.has(key));
  },
  queues: () => call(STORE, '/'),
  retries: () => readInTime().catch(readInTime).catch(readInTime),
  sheds: readOrRefuse,
  'loads-all-misses': () => readThroughCache(readInTime),
  'limits-misses': () => readThroughCache(readOrRefuse),
};

createServer({ keepAliveTimeout: 0 }, ({ url }, response) => {
  PROGRAMS[process.argv[2]](url).then(
    (body) => response.end(body),
    () => response.writeHead(503).end(),
  );
}).listen(PORT, '127.0.0.1');
