// Real nodes that have forgotten the beginning of their log. A node that was away, or lost its
// database, gets the database of another node.

import { cpSync, existsSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { freePortRow } from '../../cli/testing/free-port-row.ts';
import { systemClock } from '../../runtime/clock.ts';
import { Random } from '../../runtime/random.ts';
import { type ConnectedClient, createClient } from '../rpc/client.ts';
import type { NodeEvent } from '../rpc/node-event.ts';
import { DamagedDataError, type RunningNode, startNode } from './node.ts';

const PATIENCE = { timeout: 60_000, interval: 50 };
/** A node keeps this much of its log, and that many bytes have its first segment deleted. */
const DEFAULT_LOG = { keptLogBytes: undefined, enoughBytes: 40 << 20 };
const SHORT_LOG = { keptLogBytes: 1 << 20, enoughBytes: 16 << 20 };
const VALUE = 'v'.repeat(64 << 10);

let folder: string;
let firstPort: number;
let running: Map<string, RunningNode>;
let events: NodeEvent[];
let client: ConnectedClient;
let log: typeof DEFAULT_LOG | typeof SHORT_LOG;

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'windtunnel-snapshot-'));
  firstPort = await freePortRow(6);
  running = new Map();
  events = [];
});

afterEach(async () => {
  await client.disconnect();
  await Promise.all([...running.values()].map((node) => node.stop()));
  rmSync(folder, { recursive: true, force: true });
});

async function start(ids: readonly string[], id: string): Promise<void> {
  const address = (of: string, offset: number) => `127.0.0.1:${firstPort + 2 * ids.indexOf(of) + offset}`;
  const node = await startNode({
    id,
    clusterId: 'snapshots',
    listen: address(id, 0),
    http: address(id, 1),
    dataFolder: join(folder, id),
    peers: new Map(ids.filter((other) => other !== id).map((other) => [other, address(other, 0)])),
    secret: undefined,
    keptLogBytes: log.keptLogBytes,
    clock: systemClock,
    random: new Random(ids.indexOf(id)),
    onEvent: (event) => events.push(event),
    onFatal: (error) => {
      throw error;
    },
  });
  running.set(id, node);
}

async function stop(id: string): Promise<void> {
  await running.get(id)?.stop();
  running.delete(id);
}

async function connect(ids: readonly string[]): Promise<void> {
  const endpoints = ids.map((_id, at) => `127.0.0.1:${firstPort + 2 * at}`);
  client = await createClient({ endpoints, timeoutMs: 60_000, attemptTimeoutMs: 30_000, connectTimeoutMs: 30_000 }).connect();
  await client.execute('create table t (k integer primary key, v text)');
}

async function fill(): Promise<void> {
  const each = 64;
  for (let written = 0; written < log.enoughBytes; written += each * VALUE.length)
    await Promise.all(
      Array.from({ length: each }, (_, key) => client.execute('insert or replace into t values (?, ?)', [key, VALUE])),
    );
}

const logBytes = (id: string) => {
  const path = join(folder, id, 'log');
  return readdirSync(path).reduce((sum, name) => sum + statSync(join(path, name)).size, 0);
};

/** Old segments are deleted when a new one begins, so this has to write. */
async function expectCompaction(id: string): Promise<void> {
  await vi.waitFor(async () => {
    await client.execute('insert or replace into t values (?, ?)', [1, VALUE]);
    expect(logBytes(id)).toBeLessThan(log.enoughBytes);
  }, PATIENCE);
}

const said = (id: string, event: NodeEvent['event']) => events.filter((each) => each.node === id && each.event === event);

/** The databases of all nodes are the same when they have stopped. */
async function expectEqualDatabases(ids: readonly string[]): Promise<void> {
  const { results } = await client.execute('select count(*) from t');
  expect(results[0]?.rows).toEqual([[64]]);
  await vi.waitFor(async () => {
    const exposed = ids.map((_id, at) => fetch(`http://127.0.0.1:${firstPort + 2 * at + 1}/metrics`));
    const texts = await Promise.all(exposed.map(async (response) => (await response).text()));
    const indexes = new Set(texts.map((text) => /^distributed_raft_applied_index(?:{.*})? (\d+)$/m.exec(text)?.[1]));
    expect(indexes.size).toBe(1);
  }, PATIENCE);
  for (const id of ids) await stop(id);
  const applied = events.filter((event) => event.event === 'applied');
  const digests = ids.map((id) => applied.findLast(({ node }) => node === id)?.digest);
  expect(digests[0]).toBeDefined();
  expect(new Set(digests).size).toBe(1);
  // What nodes say about one index is the same.
  const checksums = new Set(applied.map(({ index, checksum }) => `${index}: ${checksum}`));
  expect(checksums.size).toBe(new Set(applied.map(({ index }) => index)).size);
}

test('the log stays short; a node that was away, and one that lost its database, get a copy of another database', async () => {
  log = SHORT_LOG;
  const ids = ['n1', 'n2', 'n3'];
  await Promise.all(ids.map((id) => start(ids, id)));
  await connect(ids);
  await stop('n3');
  await fill();
  for (const id of ['n1', 'n2']) await expectCompaction(id);
  await start(ids, 'n3');
  await vi.waitFor(() => expect(said('n3', 'snapshot-installed')).toHaveLength(1), PATIENCE);

  await stop('n2');
  for (const name of readdirSync(join(folder, 'n2'))) if (name.startsWith('store')) rmSync(join(folder, 'n2', name));
  await start(ids, 'n2');
  await vi.waitFor(() => expect(said('n2', 'snapshot-installed')).toHaveLength(1), PATIENCE);
  await expectEqualDatabases(ids);
});

test('a follower that starts from an older copy of its folder catches up', async () => {
  log = DEFAULT_LOG;
  const ids = ['n1', 'n2', 'n3'];
  await Promise.all(ids.map((id) => start(ids, id)));
  await connect(ids);
  const insert = (key: number) => client.execute('insert into t values (?, 1)', [key]);
  const { nodeId: leader } = await insert(0);
  const [follower = '', other = ''] = ids.filter((id) => id !== leader);
  await stop(follower);
  cpSync(join(folder, follower), join(folder, 'copy'), { recursive: true });
  await start(ids, follower);
  // Without the other follower, this one must acknowledge each write.
  await stop(other);
  for (let key = 1; key < 63; key++) await insert(key);
  await start(ids, other);
  await insert(63);
  await stop(follower);
  rmSync(join(folder, follower), { recursive: true });
  cpSync(join(folder, 'copy'), join(folder, follower), { recursive: true });
  await start(ids, follower);
  const endpoints = [`127.0.0.1:${running.get(follower)?.grpcPort}`];
  const reader = await createClient({ endpoints, reads: 'any', timeoutMs: 30_000, connectTimeoutMs: 30_000 }).connect();
  await vi.waitFor(async () => expect((await reader.execute('select 1')).nodeId).toBe(follower), PATIENCE);
  await reader.disconnect();
  await expectEqualDatabases(ids);
});

test('a node that is alone does not throw away a database that it could not make again', async () => {
  log = DEFAULT_LOG;
  const ids = ['n1'];
  await start(ids, 'n1');
  await connect(ids);
  await fill();
  await expectCompaction('n1');
  await stop('n1');
  const path = join(folder, 'n1', 'store.db');
  writeFileSync(path, 'damaged');
  for (let attempt = 0; attempt < 2; attempt++) await expect(start(ids, 'n1')).rejects.toThrow(DamagedDataError);
  expect(existsSync(path)).toBe(true);
});
