import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { systemClock } from '../../../../runtime/clock.ts';
import { freshSeed, Random } from '../../../../runtime/random.ts';
import type { NodeCluster } from './node-cluster.ts';
import type { ClusterEvent } from './node-process.ts';
import { launchProcesses } from './as-processes.ts';

const TIMEOUT_MS = 120_000;
const PATIENCE = { timeout: 30_000, interval: 50 };

let folder: string;
let cluster: NodeCluster | undefined;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'windtunnel-launcher-'));
});
afterEach(async () => {
  await cluster?.stop();
  rmSync(folder, { recursive: true });
});

async function oneNode(faultControl: boolean): Promise<NodeCluster> {
  cluster = await launchProcesses({
    systemId: 'test',
    nodes: 1,
    dataFolder: join(folder, 'data'),
    logFolder: join(folder, 'logs'),
    clock: systemClock,
    random: new Random(freshSeed()),
    faultControl,
  });
  await cluster.roles.waitForLeader(PATIENCE.timeout);
  return cluster;
}

function sql(query: string): Promise<Response> {
  const headers = { 'content-type': 'application/json' };
  return fetch(`http://${cluster?.members[0]?.httpEndpoint}/query`, { method: 'POST', headers, body: JSON.stringify({ query }) });
}

const of = <T extends ClusterEvent['type']>(type: T) =>
  (cluster?.reports.all ?? []).filter((event): event is Extract<ClusterEvent, { type: T }> => event.type === type);

test(
  'a node ends in good order, and says the same of what it applied when it is back',
  async () => {
    const { processes } = await oneNode(false);
    for (const query of ['create table t (a)', 'insert into t values (1)']) expect((await sql(query)).status).toBe(200);
    expect(await processes.shutDown('n1')).toBe('exit code 0');
    expect(of('exited')).toMatchObject([{ expected: true, how: 'exit code 0' }]);
    const last = of('applied').at(-1);
    // The leader's no-op entry and two writes.
    expect(last?.index).toBeGreaterThanOrEqual(3);
    const known = of('applied').length;
    await processes.restart('n1');
    await vi.waitFor(() => expect(of('applied').length).toBeGreaterThan(known), PATIENCE);
    // The node reports this at its first change of role. It has applied nothing since.
    expect(of('applied')[known]).toMatchObject({ index: last?.index, term: last?.term, checksum: last?.checksum });
  },
  TIMEOUT_MS,
);

test(
  'a clock is skewed and right again, and what is no injection is refused',
  async () => {
    const { inject } = (await oneNode(true)).disks;
    const ahead = (wallMs: number) => wallMs - systemClock.wallTime();
    const begun = await inject('n1', { inject: 'clock-skew', offsetMs: 3_600_000, drift: 1 });
    expect(ahead(begun.before.wallMs)).toBeLessThan(1_800_000);
    expect(ahead(begun.after.wallMs)).toBeGreaterThan(1_800_000);
    // The node still works, and its events carry the harness's time.
    expect((await sql('create table t (a)')).status).toBe(200);
    const ended = await inject('n1', { inject: 'none', of: 'clock-skew' });
    expect(ahead(ended.before.wallMs)).toBeGreaterThan(1_800_000);
    expect(ahead(ended.after.wallMs)).toBeLessThan(1_800_000);
    await expect(inject('n1', { inject: 'slow-disk', delayMs: -1 })).rejects.toThrow(/n1 refused.*delayMs must be.*not -1/);
    for (const { wallMs } of of('applied')) expect(Math.abs(ahead(wallMs))).toBeLessThan(1_800_000);
  },
  TIMEOUT_MS,
);

test(
  'a node whose disk is full ends by itself with its reason, which is no surprise, and comes back on its data',
  async () => {
    const {
      disks: { inject },
      processes,
    } = await oneNode(true);
    expect((await sql('create table t (a)')).status).toBe(200);
    await inject('n1', { inject: 'full-disk' });
    const end = processes.ended('n1');
    await sql('insert into t values (1)').catch(() => {});
    expect(await end).toMatch(/^exit code 1, the disk is full: .*ENOSPC/);
    expect(of('exited')).toMatchObject([{ expected: true }]);
    await expect(inject('n1', { inject: 'full-disk' })).rejects.toThrow('node n1 is not running');
    await processes.restart('n1');
    await cluster?.roles.waitForLeader(PATIENCE.timeout);
    expect((await sql('select * from t')).status).toBe(200);
    // Injections end with the process. So does the expectation that it ends.
    expect((await sql('insert into t values (2)')).status).toBe(200);
  },
  TIMEOUT_MS,
);

test(
  'a node that was not started for it refuses injections and works on',
  async () => {
    const { inject } = (await oneNode(false)).disks;
    await expect(inject('n1', { inject: 'full-disk' })).rejects.toThrow('started without --fault-control');
    expect((await sql('create table t (a)')).status).toBe(200);
  },
  TIMEOUT_MS,
);
