// The cost of many writes: memory and disk use stay stable, restarts are quick, and a follower that
// was away for long catches up while the others serve. ENDURANCE_WRITES=20000000 measures the size
// that the log is made for. The test prints its numbers. Without that variable, it runs only at night.

import { mkdtempSync, readdirSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { formatBytes } from '../../../src/runtime/numbers.ts';
import type { NodeCluster } from '../../../src/harness/systems/kinds/reference/node-cluster.ts';
import { LaunchError } from '../../../src/harness/systems/running-system.ts';
import { launchProcesses } from '../../../src/harness/systems/kinds/reference/as-processes.ts';
import { systemClock } from '../../../src/runtime/clock.ts';
import { freshSeed, Random } from '../../../src/runtime/random.ts';
import { createClient } from '../../../src/reference/rpc/client.ts';
import { appliedIndexes, expectAlike } from './testing/applied-alike.ts';
import { BulkCluster } from './testing/bulk-cluster.ts';

const WRITES = Number(process.env['ENDURANCE_WRITES'] ?? 200_000);
const TAGS = process.env['ENDURANCE_WRITES'] === undefined ? ['nightly'] : [];
/** Writes that the follower misses. */
const MISSED = Math.min(1_000_000, WRITES / 2);
const SAMPLES = 20;
const ROWS = 100_000;
const IDS = ['n1', 'n2', 'n3'];
const AWAY = 'n3';
const UPSERT = 'insert into t values (?, ?) on conflict (k) do update set v = excluded.v';

const say = (line: string) => void process.stderr.write(`${line}\n`);
const secondsSince = (startMs: number) => (systemClock.now() - startMs) / 1_000;

interface Sample {
  readonly memory: number;
  readonly log: number;
  readonly database: number;
}

/** The nodes still run, so they may delete a file after it was listed. */
function sizeOf(folder: string, belongs: (name: string) => boolean): number {
  return readdirSync(folder)
    .filter(belongs)
    .reduce((sum, name) => sum + (statSync(join(folder, name), { throwIfNoEntry: false })?.size ?? 0), 0);
}

/** Loads the cluster. One node is missing during the last part. */
async function load(dataFolder: string): Promise<Sample[]> {
  const bulk = await BulkCluster.start({ clusterId: 'endurance', ids: IDS, dataFolder });
  const samples: Sample[] = [];
  const startMs = systemClock.now();
  const write = async (from: number, to: number) => {
    const text = 'v'.repeat(40);
    await bulk.write(UPSERT, to - from, (at) => [(from + at) % ROWS, `${text}${from + at}`]);
  };
  await bulk.write('create table t (k integer primary key, v text)', 1, () => []);
  for (let at = 1; at <= SAMPLES; at++) {
    const [from, to] = [(WRITES * (at - 1)) / SAMPLES, (WRITES * at) / SAMPLES].map(Math.round) as [number, number];
    const leaves = WRITES - MISSED;
    if (from <= leaves && leaves < to) {
      await write(from, leaves);
      await bulk.stop(AWAY);
      await write(leaves, to);
    } else await write(from, to);
    const sample = {
      memory: process.memoryUsage().rss,
      log: sizeOf(join(dataFolder, 'n1', 'log'), () => true),
      database: sizeOf(join(dataFolder, 'n1'), (name) => name.startsWith('store.db')),
    };
    samples.push(sample);
    say(
      `${to.toLocaleString('en').padStart(10)} writes, ${Math.round(to / secondsSince(startMs)).toLocaleString('en')}/s: ` +
        `memory of all nodes ${formatBytes(sample.memory)}, log ${formatBytes(sample.log)}, database ${formatBytes(sample.database)}`,
    );
  }
  await bulk.close();
  return samples;
}

/** Starts two of the nodes. Resolves with a function that starts the third one. */
async function launchWithout(
  away: string,
  dataFolder: string,
): Promise<{ cluster: NodeCluster; bringBack: () => Promise<void> }> {
  const [home, aside] = [join(dataFolder, away), join(dataFolder, 'aside')];
  renameSync(home, aside);
  // A file in place of the data folder keeps the node from starting.
  writeFileSync(home, '');
  const cluster = await launchProcesses({
    systemId: 'endurance',
    nodes: IDS.length,
    dataFolder,
    logFolder: join(dataFolder, 'logs'),
    clock: systemClock,
    random: new Random(freshSeed()),
    onFailedStart: (node, error) => {
      if (node !== away) throw new LaunchError(`${node} does not start`, { cause: error });
    },
  });
  const bringBack = async () => {
    rmSync(home);
    renameSync(aside, home);
    await cluster.processes.restart(away);
  };
  return { cluster, bringBack };
}

/** Writes continuously, a few at a time, and measures the longest time without a success. */
async function measureService(cluster: NodeCluster, work: () => Promise<void>) {
  const client = await createClient({ endpoints: cluster.members.map(({ endpoint }) => endpoint), timeoutMs: 60_000 }).connect();
  const over = new AbortController();
  const startMs = systemClock.now();
  let lastMs = startMs;
  let writes = 0;
  let longestPauseMs = 0;
  const write = async (key: number) => {
    while (!over.signal.aborted) {
      await client.execute(UPSERT, [key, `${writes++}`]);
      const nowMs = systemClock.now();
      longestPauseMs = Math.max(longestPauseMs, nowMs - lastMs);
      lastMs = nowMs;
    }
  };
  const writing = Promise.all(Array.from({ length: 8 }, (_, key) => write(key)));
  await Promise.race([work(), writing]);
  over.abort();
  await writing;
  await client.disconnect();
  return { perSecond: Math.round(writes / secondsSince(startMs)), longestPauseMs: Math.round(longestPauseMs) };
}

test(
  `${WRITES.toLocaleString('en')} writes: memory and disk stay flat, restarts are quick, and a follower catches up`,
  { tags: TAGS, timeout: 7_200_000 },
  async () => {
    const dataFolder = mkdtempSync(join(tmpdir(), 'windtunnel-endurance-'));
    let running: NodeCluster | undefined;
    try {
      const samples = await load(dataFolder);
      const most = (key: keyof Sample, from: number, to: number) =>
        Math.max(...samples.slice(from, to).map((sample) => sample[key]));
      for (const key of ['memory', 'log', 'database'] as const)
        expect(most(key, SAMPLES / 2, SAMPLES), key).toBeLessThan(1.5 * most(key, 0, SAMPLES / 2));

      const { cluster, bringBack } = await launchWithout(AWAY, dataFolder);
      running = cluster;
      await cluster.roles.waitForLeader(30_000);
      const before = await measureService(cluster, () => new Promise((resolve) => systemClock.schedule(3_000, resolve)));
      let caughtUpSeconds = 0;
      const meanwhile = await measureService(cluster, async () => {
        const startMs = systemClock.now();
        await bringBack();
        await vi.waitFor(
          async () => {
            const indexes = await appliedIndexes(cluster);
            // The other nodes continue meanwhile.
            expect(indexes.get(AWAY)).toBeGreaterThan(Math.max(...indexes.values()) - 1_000);
          },
          { timeout: 300_000, interval: 20 },
        );
        caughtUpSeconds = secondsSince(startMs);
      });
      const snapshots = cluster.reports.all.filter((event) => event.type === 'got-snapshot');
      expect(snapshots.map(({ member }) => member)).toEqual([AWAY]);
      say(
        `${AWAY} missed ${MISSED.toLocaleString('en')} writes, and caught up in ${caughtUpSeconds.toFixed(1)} s, its start included, ` +
          `with a copy of ${formatBytes(snapshots[0]?.bytes ?? 0)}`,
      );
      for (const [when, { perSecond, longestPauseMs }] of Object.entries({ before, meanwhile }))
        say(`  ${when}: ${perSecond.toLocaleString('en')} writes/s, and never none for more than ${longestPauseMs} ms`);

      for (const [how, end] of [
        ['killed', (id: string) => cluster.processes.crash(id)],
        ['ended in good order', (id: string) => cluster.processes.shutDown(id)],
      ] as const) {
        const seconds: string[] = [];
        for (const id of IDS) {
          await end(id);
          const startMs = systemClock.now();
          await cluster.processes.restart(id);
          seconds.push(secondsSince(startMs).toFixed(2));
          await cluster.roles.waitForLeader(30_000);
        }
        say(`restart of a node that was ${how}: ${seconds.join(', ')} s`);
      }
      await expectAlike(cluster);
    } finally {
      await running?.stop();
      rmSync(dataFolder, { recursive: true, force: true });
    }
  },
);
