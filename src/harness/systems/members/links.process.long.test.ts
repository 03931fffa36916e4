import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import { sleep, systemClock } from '../../../runtime/clock.ts';
import { Random, freshSeed } from '../../../runtime/random.ts';
import { type ConnectedClient, createClient } from '../../../reference/rpc/client.ts';
import { RpcError } from '../../../reference/rpc/errors.ts';
import { known } from '../../../runtime/assert.ts';
import { beginFault } from '../../faults/scheduling/begin-fault.ts';
import { CLIENT } from '../../links/rule.ts';
import { surroundingsOf } from '../testing/surroundings.ts';
import type { NodeCluster } from '../kinds/reference/node-cluster.ts';
import { LinkProcess } from './link-process.ts';
import { spawnWindtunnel } from './process-handle.ts';
import { launchProcesses } from '../kinds/reference/as-processes.ts';
import { nightly } from '../../../runtime/testing/nightly.ts';

const PATIENCE_MS = 60_000;
const clock = systemClock;

let folder: string;
let cluster: NodeCluster | undefined;
const clients: ConnectedClient[] = [];

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'windtunnel-links-'));
});

afterEach(async () => {
  for (const client of clients.splice(0)) await client.disconnect();
  await cluster?.stop();
  cluster = undefined;
  await rm(folder, { recursive: true, force: true });
});

async function launch() {
  const launched = await launchProcesses({
    systemId: 'links-test',
    nodes: 3,
    dataFolder: folder,
    logFolder: join(folder, 'logs'),
    clock,
    random: new Random(freshSeed()),
    links: { seed: 1 },
  });
  cluster = launched;
  const leader = await launched.roles.waitForLeader(PATIENCE_MS);
  return { launched, leader };
}

async function connect(endpoints: readonly string[], reads: 'leader' | 'any' = 'leader'): Promise<ConnectedClient> {
  const client = await createClient({ endpoints, reads, clock, timeoutMs: PATIENCE_MS }).connect();
  clients.push(client);
  return client;
}

async function until(holds: () => boolean | Promise<boolean>, what: string): Promise<void> {
  const deadlineMs = clock.now() + PATIENCE_MS;
  while (!(await holds())) {
    if (clock.now() > deadlineMs) throw new Error(`did not come about: ${what}`);
    await sleep(clock, 20);
  }
}

const isolateLeader = { kind: 'partition', shape: 'isolate-leader', mode: 'hold', clients: false };

describe('a cluster behind links', () => {
  test.each([...nightly('hold'), 'cut'] as const)(
    'replaces a leader that is cut off (%s), which answers nobody; it heals, and nothing is lost',
    { timeout: 2 * PATIENCE_MS },
    async (mode) => {
      const { launched } = await launch();
      const everybody = await connect(launched.members.map(({ endpoint }) => endpoint));
      await everybody.execute('create table t (k text primary key, v integer)');
      await everybody.execute("insert into t values ('k', 1)");

      // A busy machine may have caused an election since the launch. The next one may end before `beginFault` resolves.
      const leader = await launched.roles.waitForLeader(PATIENCE_MS);
      const before = launched.events.length;
      const fault = await beginFault({ ...isolateLeader, mode }, surroundingsOf(launched));
      expect(fault.members).toEqual([leader]);
      await until(
        () =>
          launched.events
            .slice(before)
            .some((event) => event.type === 'role' && event.role === 'leader' && event.member !== leader),
        'another leader',
      );
      // Clients still reach the old leader, which must not answer from its old state.
      const old = known(launched.members.find(({ id }) => id === leader)?.endpoint, 'the leader is a node');
      await everybody.execute("update t set v = 2 where k = 'k'");
      const asked = await connect([old], 'any');
      const answer = asked.execute("select v from t where k = 'k'", [], { timeoutMs: 1_000 }).then(
        ({ results }) => results[0]?.rows[0]?.[0],
        (error: unknown) => (error instanceof RpcError ? 'refused' : error),
      );
      expect(await answer).toBe('refused');

      await fault.end();
      expect((await fault.proof()).observations).toContain('not one byte passed the links during it');
      expect(await fault.proof()).toMatchObject({ proven: true });
      // To answer a read, a follower asks the leader, over the links that were blocked.
      expect((await asked.execute("select v from t where k = 'k'")).results[0]?.rows).toEqual([[2]]);
    },
  );

  test(
    'clients and nodes reach one another only through links, also those that a node names',
    { timeout: PATIENCE_MS },
    async () => {
      const { launched, leader } = await launch();
      const links = known(launched.network, 'launched with links');
      const follower = known(
        launched.members.find(({ id }) => id !== leader),
        'there are three',
      );
      const client = await connect([follower.endpoint]);
      await client.execute('create table t (k text primary key)');
      const counters = await links.counters();
      const forwarded = (from: string, to: string) =>
        known(
          counters.find((each) => each.from === from && each.to === to),
          `${from}->${to}`,
        ).bytesForwarded;
      for (const { id } of launched.members.filter((node) => node.id !== leader)) {
        expect(forwarded(leader, id)).toBeGreaterThan(0);
        expect(forwarded(id, leader)).toBeGreaterThan(0);
      }
      // The follower redirected the client to the leader.
      expect(forwarded(CLIENT, leader)).toBeGreaterThan(0);
      expect(forwarded(leader, CLIENT)).toBeGreaterThan(0);
      const answer = await fetch(`http://${follower.httpEndpoint}/healthz`);
      expect(answer.ok).toBe(true);
      expect(new Set(launched.members.flatMap((node) => [node.endpoint, node.httpEndpoint, node.directEndpoint])).size).toBe(9);
    },
  );

  test('a slow follower is proven by probes', { timeout: PATIENCE_MS }, async () => {
    const { launched, leader } = await launch();
    const slow = known(launched.members.find(({ id }) => id !== leader)?.id, 'there are three');
    const latency = { kind: 'latency', target: slow, links: 'peers', delay: 40, jitter: 5 };
    const fault = await beginFault(latency, surroundingsOf(launched));
    await fault.end();
    expect(await fault.proof()).toMatchObject({ proven: true });
  });
});

describe('the process of the links', () => {
  test('ends with the input that controls it, and says when it ended by itself', async () => {
    const deaths: string[] = [];
    const start = () => spawnWindtunnel(['links', '--cluster=links-test', '--seed=1'], clock);
    const options = {
      logFile: join(folder, 'links.log'),
      clock,
      onDeath: (how: string) => deaths.push(how),
    };
    const handle = start();
    const { pid } = handle;
    const stopped = new LinkProcess({ ...options, handle });
    await stopped.control.counters();
    await stopped.stop();
    expect(() => process.kill(known(pid, 'it ran'), 0)).toThrow('ESRCH');
    expect(deaths).toEqual([]);

    const killedHandle = start();
    const killed = new LinkProcess({ ...options, handle: killedHandle });
    await killed.control.counters();
    killedHandle.kill('SIGKILL');
    await until(() => deaths.length > 0, 'the news of its death');
    expect(deaths).toEqual(['SIGKILL']);
    await expect(killed.control.counters()).rejects.toThrow('the link proxy process has ended');
    await killed.stop();
  });
});
