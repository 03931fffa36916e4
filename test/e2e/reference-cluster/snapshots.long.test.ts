// A follower was away until no log had its missing entries. It gets a copy of the database while
// the cluster serves, although both it and the sender are killed during the transfer.
// @module-tag nightly

import { mkdtempSync, readdirSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import type { NodeCluster } from '../../../src/harness/systems/kinds/reference/node-cluster.ts';
import { launchProcesses } from '../../../src/harness/systems/kinds/reference/as-processes.ts';
import { known } from '../../../src/runtime/assert.ts';
import { systemClock } from '../../../src/runtime/clock.ts';
import { freshSeed, Random } from '../../../src/runtime/random.ts';
import { type ConnectedClient, createClient } from '../../../src/reference/rpc/client.ts';
import { expectAlike } from './testing/applied-alike.ts';

const PATIENCE = { timeout: 60_000, interval: 5 };
const ROWS = 256;
const VALUE = 'v'.repeat(64 << 10);

let folder: string;
let cluster: NodeCluster;
let client: ConnectedClient;

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'windtunnel-snapshots-'));
  cluster = await launchProcesses({
    systemId: 'snapshots',
    nodes: 3,
    dataFolder: folder,
    logFolder: join(folder, 'logs'),
    clock: systemClock,
    random: new Random(freshSeed()),
    links: { seed: 1 },
    nodeArguments: [`--kept-log=${256 << 10}`],
  });
  const endpoints = cluster.members.map(({ endpoint }) => endpoint);
  client = await createClient({ endpoints, timeoutMs: 60_000 }).connect();
});

afterEach(async () => {
  await client.disconnect();
  await cluster.stop();
  rmSync(folder, { recursive: true, force: true });
});

const write = (key: number, value: string) => client.execute('insert or replace into t values (?, ?)', [key, value]);

const snapshotsOf = (node: string) =>
  cluster.reports.all.filter((event) => event.type === 'got-snapshot' && event.member === node);

/** Waits until a part of a copy has arrived. */
async function untilItArrives(node: string): Promise<void> {
  const path = join(folder, node, 'snapshots');
  await vi.waitFor(() => {
    const arriving = readdirSync(path).filter((name) => name.startsWith('received-'));
    expect(arriving.map((name) => statSync(join(path, name)).size > 1 << 20)).toContain(true);
  }, PATIENCE);
  expect(snapshotsOf(node)).toEqual([]);
}

test('who is far behind gets the database while the cluster serves; a transfer that breaks starts again', async () => {
  const leader = await cluster.roles.waitForLeader(30_000);
  const { id: late } = known(
    cluster.members.find(({ id }) => id !== leader),
    'there are three',
  );
  await client.execute('create table t (k integer primary key, v text)');
  await cluster.processes.crash(late);
  for (let key = 0; key < ROWS; key += 16) await Promise.all(Array.from({ length: 16 }, (_, at) => write(key + at, VALUE)));

  const over = new AbortController();
  let written = 0;
  const writing = (async () => {
    while (!over.signal.aborted) await write(ROWS, `${written++}`);
  })();
  // Slows the links, so that a copy takes eight seconds. It must not be complete before each crash.
  const rules = cluster.members.map(({ id }) => ({ from: id, to: late, rule: { bytesPerSecond: 2 << 20 } }));
  const slow = await known(cluster.network, 'it has links').apply(rules.filter(({ from }) => from !== late));

  await cluster.processes.restart(late);
  await untilItArrives(late);
  const before = written;
  await vi.waitFor(() => expect(written).toBeGreaterThan(before + 10), PATIENCE);
  await cluster.processes.crash(late);

  await cluster.processes.restart(late);
  await untilItArrives(late);
  const source = await cluster.roles.waitForLeader(30_000);
  await cluster.processes.crash(source);
  await cluster.processes.restart(source);

  await slow.lift();
  await vi.waitFor(() => expect(snapshotsOf(late)).toHaveLength(1), PATIENCE);
  over.abort();
  await writing;
  const { results } = await client.execute('select count(*), sum(length(v)) from t where k < ?', [ROWS]);
  expect(results[0]?.rows).toEqual([[ROWS, ROWS * VALUE.length]]);
  await expectAlike(cluster);
}, 240_000);
