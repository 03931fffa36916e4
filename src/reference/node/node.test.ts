// One real node and the real client. The test counts the syncs of the log, and holds them back.

import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { systemClock } from '../../runtime/clock.ts';
import { type ConnectedClient, createClient, type RpcError } from '../rpc/client.ts';
import { openSession } from '../rpc/session.ts';
import type { LogFile } from './log-files.ts';
import type { RunningNode } from './node.ts';
import { startLoneNode } from './testing/lone-node.ts';

const PATIENCE_MS = 60_000;
const ENDLESS = 'with recursive c(x) as (select 1 union all select x + 1 from c) select count(*) from c';

const disk = { syncs: 0, held: Promise.resolve() };
let folder: string;
let node: RunningNode;
let client: ConnectedClient;

const watched = (file: LogFile): LogFile => ({
  ...file,
  async sync() {
    await disk.held;
    await file.sync();
    disk.syncs++;
  },
});

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'windtunnel-node-'));
  node = await startLoneNode({
    dataFolder: folder,
    aroundLog: (files) => ({ ...files, create: async (name) => watched(await files.create(name)) }),
  });
  const endpoints = [`127.0.0.1:${node.grpcPort}`];
  client = await createClient({
    endpoints,
    timeoutMs: PATIENCE_MS,
    attemptTimeoutMs: PATIENCE_MS,
    connectTimeoutMs: PATIENCE_MS,
  }).connect();
  await client.execute("create table t (k integer primary key, v); insert into t values (0, 'first'); create table large (v)");
}, PATIENCE_MS);

afterAll(async () => {
  await client.disconnect();
  await node.stop();
  rmSync(folder, { recursive: true });
}, PATIENCE_MS);

const valueOf = async (sql: string) => (await client.execute(sql)).results[0]?.rows[0]?.[0];
const write = () => client.execute('insert into t (v) values (1)');

test('each write is synced before its answer, writes that come together share syncs, and reads need none', async () => {
  disk.syncs = 0;
  for (let count = 1; count <= 20; count++) {
    await write();
    expect(disk.syncs).toBe(count);
    await valueOf('select v from t where k = 0');
  }
  disk.syncs = 0;
  await Promise.all(Array.from({ length: 100 }, write));
  expect(disk.syncs).toBeOneOf([1, 2]);
});

test(
  'endless reads hold up neither lookups nor writes, and free their readers when their callers give up',
  async () => {
    const gone = new AbortController();
    const endless = Promise.allSettled([1, 2, 3].map(() => client.execute(ENDLESS, [], { signal: gone.signal })));
    await write();
    expect(await valueOf('select v from t where k = 0')).toBe('first');
    gone.abort();
    expect(await endless).toMatchObject([1, 2, 3].map(() => ({ reason: { code: 'cancelled' } })));
    expect(await valueOf('select min(k) from t')).toBe(0);
  },
  PATIENCE_MS,
);

test(
  'writes in the log count towards the limit after their callers gave up, and a refused write is never applied',
  async () => {
    const session = await openSession(`127.0.0.1:${node.grpcPort}`, { clock: systemClock, timeoutMs: PATIENCE_MS });
    const { promise, resolve: release } = Promise.withResolvers<void>();
    disk.held = promise;
    const request = { query: 'insert into large values (?)', params: [{ blobValue: new Uint8Array(1 << 20) }], timeoutMs: 30 };
    const errors: RpcError[] = [];
    const entered = () => errors.filter(({ maybeApplied }) => maybeApplied).length;
    try {
      while (errors.at(-1)?.code !== 'overloaded' && entered() <= 16)
        errors.push(
          await session.submit(request, PATIENCE_MS).then(
            () => expect.fail('an answer before the sync'),
            (error: RpcError) => error,
          ),
        );
    } finally {
      release();
      session.close();
    }
    expect(errors.at(-1)).toMatchObject({ code: 'overloaded', maybeApplied: false });
    await write();
    expect(await valueOf('select count(*) from large')).toBe(16);
  },
  PATIENCE_MS,
);

test(
  'a write that doubles a table 40 times is refused, and the next one is applied',
  { tags: 'heavy', timeout: PATIENCE_MS },
  async () => {
    await client.execute('create table doubled (v)');
    await client.execute('insert into doubled values (1)');
    const endless = client.execute('replace into doubled select v from doubled;'.repeat(40), [], { timeoutMs: 400 });
    // A slow machine may use up the deadline before the trial run ends.
    await expect(endless).rejects.toMatchObject({ code: expect.stringMatching(/too-much-work|deadline-exceeded/) as string });
    await client.execute('insert into doubled values (2)');
    expect(await valueOf('select count(*) from doubled')).toBe(2);
  },
);

test.each([
  [(2 << 20) - 200, 200],
  [(2 << 20) + 1, 400],
])('HTTP has the limit of gRPC: a write of %i bytes gets the status %i', { tags: 'heavy' }, async (bytes, status) => {
  // JSON needs six bytes for each of these characters.
  const request = { query: 'insert into large values (length(?))', params: ['\u0001'.repeat(bytes)] };
  const headers = { 'content-type': 'application/json' };
  const body = JSON.stringify({ ...request, timeoutMs: PATIENCE_MS });
  expect((await fetch(`http://127.0.0.1:${node.httpPort}/query`, { method: 'POST', headers, body })).status).toBe(status);
  const isAccepted = await client.execute(request.query, request.params).then(
    () => true,
    () => false,
  );
  expect(isAccepted).toBe(status === 200);
});

test.skipIf(process.platform !== 'linux')(
  'a small write costs at most a quarter more than one synced page',
  { tags: 'heavy' },
  async () => {
    const WRITES = 500;
    const chargedFor = async (work: () => unknown) => {
      const before = writtenBytes();
      for (let count = 0; count < WRITES; count++) await work();
      return writtenBytes() - before;
    };
    // The log reserves space only once it has some size.
    await client.execute('insert into large values (length(?))', ['x'.repeat(100_000)]);
    await using probe = await open(join(folder, 'probe'), 'w');
    const least = await chargedFor(() => probe.write('x'.repeat(100)).then(() => probe.datasync()));
    expect(await chargedFor(write)).toBeLessThanOrEqual(1.25 * least);
  },
);

function writtenBytes(): number {
  return Number(/^write_bytes: (\d+)/m.exec(readFileSync('/proc/self/io', 'utf8'))?.[1]);
}
