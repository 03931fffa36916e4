// Real nodes on data folders that the releases have left; see testdata/README.md. They must answer
// what the release answered last.

import { spawnSync } from 'node:child_process';
import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { freePorts } from '../../harness/systems/members/free-ports.ts';
import { systemClock } from '../../runtime/clock.ts';
import { freshSeed, Random } from '../../runtime/random.ts';
import { headOfStore } from '../store/format.ts';
import { openLog } from './log.ts';
import { type NodeEvent, type RunningNode, startNode } from './node.ts';
import { ask, contentOf } from './testing/node-over-http.ts';
import { type Answers, CLUSTER_ID, REPEATED_WRITE, unpackFolder } from './testing/stored-folders.ts';
import { beginUpgrade } from './upgrade.ts';

const PATIENCE = { timeout: 90_000, interval: 20 };

let folder: string;
let events: NodeEvent[];
let running: Map<string, Promise<RunningNode>>;
let httpPorts: number[];

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'windtunnel-upgrade-'));
  events = [];
  running = new Map();
});
afterEach(async () => {
  await stop();
  rmSync(folder, { recursive: true });
});

async function start(count: number): Promise<void> {
  const ports = await freePorts(2 * count, new Random(freshSeed()));
  httpPorts = ports.slice(count);
  const addresses = ports.slice(0, count).map((port, at) => [`n${at + 1}`, `127.0.0.1:${port}`] as const);
  for (const [at, [id, listen]] of addresses.entries()) {
    const begin = (): Promise<RunningNode> =>
      startNode({
        id,
        clusterId: CLUSTER_ID,
        listen,
        http: `127.0.0.1:${httpPorts[at]}`,
        dataFolder: join(folder, id),
        peers: new Map(addresses.filter(([peer]) => peer !== id)),
        secret: undefined,
        clock: systemClock,
        random: new Random(at + 1),
        onEvent: (event) => events.push(event),
        // Like `windtunnel node`.
        onFatal: () => running.set(id, node.then((failed) => failed.stop()).then(begin)),
      });
    const node = begin();
    running.set(id, node);
  }
  await Promise.all(running.values());
}

async function stop(): Promise<void> {
  await Promise.all([...running.values()].map(async (node) => (await node).stop()));
  running.clear();
}

const said = (name: NodeEvent['event']) => events.filter(({ event }) => event === name);

async function expectAnswers(expected: Answers): Promise<void> {
  expect(await ask(httpPorts, REPEATED_WRITE)).toEqual(expected.repeatedWrite);
  expect(await contentOf(httpPorts)).toEqual(expected.content);
}

/** Waits until all nodes have applied as much, and stops them. Their databases must be equal. */
async function expectEqualReplicas(): Promise<void> {
  await vi.waitFor(async () => {
    const answers = await Promise.all(httpPorts.map((port) => fetch(`http://127.0.0.1:${port}/readyz`)));
    const states = (await Promise.all(answers.map((answer) => answer.json()))) as { appliedIndex: number }[];
    expect(states.map(({ appliedIndex }) => appliedIndex)).toEqual(states.map(() => expect.any(Number) as number));
    expect(new Set(states.map(({ appliedIndex }) => appliedIndex)).size).toBe(1);
  }, PATIENCE);
  await stop();
  const last = new Map(events.flatMap((event) => (event.event === 'applied' ? [[event.node, event] as const] : [])));
  const digests = [...last.values()].map(({ digest }) => digest);
  expect(digests).toEqual(httpPorts.map(() => digests[0] ?? 'a digest'));
  // An election while they stop may take some nodes further.
  for (const { index, checksum } of last.values())
    for (const other of last.values()) if (other.index === index) expect(other.checksum).toBe(checksum);
}

function removeStore(node: string): void {
  for (const suffix of ['', '-wal', '-shm']) rmSync(join(folder, node, `store.db${suffix}`), { force: true });
}

const ALONE = ['b721629', '36c25bba'].flatMap((release) => ['stopped', 'killed', 'behind'].map((how) => `${release}-${how}`));

test.each([...ALONE, 'both-releases'])('%s keeps its store, its rows and its sessions', async (name) => {
  const expected = unpackFolder(name, folder);
  await start(1);
  await expectAnswers(expected);
  expect(said('store-rebuilt')).toEqual([]);
  expect(said('recovered')).not.toMatchObject([{ appliedIndex: 0 }]);
});

test.each(['b721629-killed', 'both-releases'])('%s has the same rows if old and new entries are applied again', async (name) => {
  const { repeatedWrite } = unpackFolder(name, folder);
  await start(1);
  expect(await ask(httpPorts, "insert into notes values ('refused'); analyze notes")).toBe('forbidden-sql');
  expect(await ask(httpPorts, 'drop table planned; create table later as select name, sql from sqlite_master')).toEqual([[], []]);
  const content = await contentOf(httpPorts);
  await stop();
  removeStore('n1');
  await start(1);
  await expectAnswers({ content, repeatedWrite });
});

test.each([2, 3])('a kill in the step to format %i loses nothing', async (format) => {
  const expected = unpackFolder('b721629-killed', folder);
  // A start that ends before the store is touched records the rules.
  await beginUpgrade(join(folder, 'n1'), join(folder, 'n1/store.db'));
  const program = join(import.meta.dirname, 'testing/die-in-upgrade.ts');
  expect(spawnSync(process.execPath, [program, join(folder, 'n1/store.db'), String(format)]).signal).toBe('SIGKILL');
  expect(headOfStore(join(folder, 'n1/store.db'))?.format).toBe(format - 1);
  await start(1);
  await expectAnswers(expected);
  expect(said('store-rebuilt')).toEqual([]);
});

test.each([
  ['b721629-three', 'is far behind', () => {}],
  ['b721629-three', 'has lost its disk', () => rmSync(join(folder, 'n3'), { recursive: true })],
  ['36c25bba-three', 'is far behind', () => {}],
])('the nodes of %s become equal when one %s', async (name, _, harm) => {
  const expected = unpackFolder(name, folder);
  harm();
  await start(3);
  await expectAnswers(expected);
  await expectEqualReplicas();
  expect([...said('store-rebuilt'), ...said('replicas-differ')]).toEqual([]);
});

test('a node that reads the log under other rules than the majority gets their database', async () => {
  // The second release opens two of three nodes, and applies the log again under its own rules.
  unpackFolder('b721629-three', folder);
  rmSync(join(folder, 'n3/log'), { recursive: true });
  cpSync(join(folder, 'n1/log'), join(folder, 'n3/log'), { recursive: true });
  for (const node of ['n1', 'n2']) {
    removeStore(node);
    await (await openLog({ folder: join(folder, node, 'log') })).close();
  }
  await start(3);
  await vi.waitFor(() => expect(said('snapshot-installed')).toMatchObject([{ node: 'n3' }]), PATIENCE);
  await ask(httpPorts, 'create table later (v)');
  await expectEqualReplicas();
  expect(said('store-rebuilt')).toMatchObject([{ node: 'n3' }]);
});
