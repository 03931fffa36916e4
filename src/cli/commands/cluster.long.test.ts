// The cluster as its users see it: processes, ports, files, signals.

import {
  appendFileSync,
  cpSync,
  existsSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test, vi } from 'vitest';
import { freePortRow } from '../testing/free-port-row.ts';
import { processesNaming } from '../../harness/systems/testing/processes.ts';
import { type Running, start, windtunnel } from '../testing/windtunnel.ts';

const PATIENCE = { timeout: 60_000, interval: 50 };

let folder: string;
const running: Running[] = [];
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'windtunnel-cluster-'));
});
afterEach(async () => {
  for (const { child, ended } of running.splice(0)) {
    child.kill('SIGKILL');
    await ended;
  }
  // The nodes notice that their parent is gone. None may outlive it.
  await vi.waitFor(() => expect(processesNaming(folder)).toEqual([]), PATIENCE);
  rmSync(folder, { recursive: true, force: true });
});

async function up(...options: string[]): Promise<Running & { port: number }> {
  const port = await freePortRow(8);
  const cluster = start(['cluster', 'up', '--data', folder, '--port', String(port), ...options]);
  running.push(cluster);
  await cluster.printed(/Ctrl-C stops the cluster/);
  return { ...cluster, port };
}

const query = (...args: string[]) => windtunnel('query', '--data', folder, '--timeout', '30s', ...args);

async function rows(sql: string): Promise<unknown[][]> {
  const { code, out, err } = await query('--json', sql);
  expect(err).toBe('');
  expect(code).toBe(0);
  return (JSON.parse(out) as { results: { rows: unknown[][] }[] }).results[0]?.rows ?? [];
}

function pidOf(node: string): number {
  const log = readFileSync(join(folder, 'logs', `${node}.log`), 'utf8');
  return Number([...log.matchAll(/"pid":(\d+)/g)].at(-1)?.[1]);
}

function leaderOf(output: string): string {
  const named = [...output.matchAll(/^(n\d)\s+(?:leader\s|leads)/gm)].at(-1)?.[1];
  if (named === undefined) throw new Error(`no leader in:\n${output}`);
  return named;
}

test('cluster up serves SQL and HTTP, survives kill -9 of its leader, ends on Ctrl-C, finds its data again, and leaves no node', async () => {
  const cluster = await up();
  expect((await query('create table t (k text primary key, v)')).code).toBe(0);
  expect((await query('insert into t values (?, ?)', 'answer', '42')).out).toBe('1 row affected\n');
  expect((await query('select * from t')).out).toBe('k      |  v\n-------+---\nanswer | 42\n(1 row)\n');

  const base = `http://127.0.0.1:${cluster.port + 3}`;
  const posted = await fetch(`${base}/query`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ query: 'select v from t where k = ?', params: ['answer'] }),
  });
  expect([posted.status, await posted.json()]).toMatchObject([200, { results: [{ columns: ['v'], rows: [[42]] }] }]);
  for (const [body, status] of [
    ['{', 400],
    ['{"sql": 1}', 400],
    ['{"query": "select * from missing"}', 400],
  ] as const) {
    expect((await fetch(`${base}/query`, { method: 'POST', headers: { 'content-type': 'application/json' }, body })).status).toBe(
      status,
    );
  }
  expect((await fetch(`${base}/query`)).status).toBe(405);
  expect((await fetch(`${base}/nowhere`)).status).toBe(404);
  expect((await fetch(`${base}/healthz`)).status).toBe(200);
  // A node is not ready during an election, which a stall of the leader causes.
  await expect.poll(async () => (await fetch(`${base}/readyz`)).status, PATIENCE).toBe(200);
  const metrics = await (await fetch(`${base}/metrics`)).text();
  expect(metrics).toMatch(/distributed_requests_total\{[^}]*method="read"[^}]*outcome="ok"[^}]*\} [1-9]/);
  expect(metrics).toMatch(/distributed_raft_term(\{\})? [1-9]/);

  const before = leaderOf(cluster.out());
  process.kill(pidOf(before), 'SIGKILL');
  expect((await query('insert into t values (?, ?)', 'after', '43')).out).toBe('1 row affected\n');
  await cluster.printed(new RegExp(`${before} is back`));

  cluster.child.kill('SIGINT');
  expect(await cluster.ended).toMatchObject({ code: 0 });
  expect(processesNaming(folder)).toEqual([]);
  expect(existsSync(join(folder, 'endpoints.json'))).toBe(false);

  const again = await up();
  expect(await rows('select * from t order by v')).toEqual([
    ['answer', 42],
    ['after', 43],
  ]);

  const pids = ['n1', 'n2', 'n3'].map(pidOf);
  again.child.kill('SIGKILL');
  await again.ended;
  await vi.waitFor(() => expect(pids.filter((pid) => existsSync(`/proc/${pid}`))).toEqual([]), PATIENCE);
}, 120_000);

test('an operator chooses who leads, and a node that is asked to end hands over first', async () => {
  const cluster = await up();
  const before = leaderOf(cluster.out());
  const [heir = '', other = ''] = ['n1', 'n2', 'n3'].filter((node) => node !== before);
  const transfer = (...args: string[]) => windtunnel('cluster', 'transfer', '--data', folder, ...args);
  const moved = await transfer(heir);
  expect(moved).toMatchObject({ code: 0, err: '' });
  const term = Number(new RegExp(`^${heir} leads in term (\\d+)\n$`).exec(moved.out)?.[1]);
  expect(await transfer(heir)).toMatchObject({ code: 1, err: expect.stringContaining(`${heir} leads already`) as string });
  expect(await transfer('n9')).toMatchObject({ code: 1, err: expect.stringContaining('n9 does not vote') as string });

  process.kill(pidOf(heir), 'SIGTERM');
  await cluster.printed(new RegExp(`(${before}|${other}) leads in term ${term + 1}$`, 'm'));
  await cluster.printed(new RegExp(`${heir} is back`));
  // The handover must not wait for an election timeout.
  const log = readFileSync(join(folder, 'logs', `${leaderOf(cluster.out())}.log`), 'utf8');
  expect(log).not.toMatch(new RegExp(`"role":"pre-candidate","term":${term}`));
}, 120_000);

test(
  'a cluster grows by a node that lost its data, and shrinks by its leader, under load',
  { tags: 'nightly', timeout: 240_000 },
  async () => {
    const cluster = await up('--nodes', '4', '--voters', '3');
    const change = (...args: string[]) => windtunnel('cluster', ...args, '--data', folder);
    const refusal = (...args: string[]) => windtunnel('cluster', ...args, '--data', folder);
    expect(await refusal('promote', 'n4')).toMatchObject({ code: 1, err: expect.stringContaining('add it first') as string });
    await query('create table t (a)');
    const over = new AbortController();
    let written = 0;
    const load = (async () => {
      while (!over.signal.aborted) {
        expect((await query('insert into t values (?)', String(++written))).out).toBe('1 row affected\n');
      }
    })();
    expect((await change('add', 'n4')).out).toBe('voters: n1, n2, n3; without a vote: n4\n');
    expect((await change('promote', 'n4')).out).toBe('voters: n1, n2, n3, n4\n');
    const leader = leaderOf(cluster.out());
    const left = ['n1', 'n2', 'n3', 'n4'].filter((node) => node !== leader).join(', ');
    expect((await change('remove', leader)).out).toBe(`voters: ${left}\n`);
    await vi.waitFor(() => expect(leaderOf(cluster.out())).not.toBe(leader), PATIENCE);
    over.abort();
    await load;
    expect((await refusal('remove', 'n9')).err).toContain('there is no node n9; the nodes are n1, n2, n3, n4');
    expect(await rows('select count(*) from t')).toEqual([[written]]);
  },
);

test(
  'one damaged node does not stop the others; when its folder is deleted, it catches up before it votes',
  { tags: 'nightly' },
  async () => {
    const first = await up();
    await query('create table t (a)');
    await query('insert into t values (1)');
    first.child.kill('SIGINT');
    await first.ended;
    const log = join(folder, 'n2', 'log', 'log-0000000001.wal');
    const bytes = readFileSync(log);
    bytes.writeUInt8(bytes.readUInt8(60) ^ 1, 60);
    writeFileSync(log, bytes);

    const without = await up();
    expect(without.out()).toMatch(/^n2 +down/m);
    expect(without.out()).toContain(`delete ${join(folder, 'n2')} while the other nodes run`);
    expect(await rows('select * from t')).toEqual([[1]]);
    without.child.kill('SIGINT');
    await without.ended;

    rmSync(join(folder, 'n2'), { recursive: true });
    const repaired = await up();
    await repaired.printed(/^n2 has lost its data/m);
    await repaired.printed(/^n2 has copied all data/m);
    expect(await rows('select * from t')).toEqual([[1]]);
  },
);

test('with --tls everything is encrypted, only clients with the token get in, and unsafe SQL is refused', async () => {
  const { out, port } = await up('--tls');
  expect(out()).toContain(`clients need the authority in ${join(folder, 'tls', 'ca.pem')}`);
  await query('create table t (a)');
  await query('insert into t values (1)');
  expect(await rows('select * from t')).toEqual([[1]]);
  const endpoint = ['--endpoints', `127.0.0.1:${port}`, '--timeout', '2s'];
  expect((await windtunnel('query', ...endpoint, 'select * from t')).err).toContain('refused or broke');
  const ca = ['--ca', join(folder, 'tls', 'ca.pem')];
  expect((await windtunnel('query', ...endpoint, ...ca, 'select * from t')).err).toContain('requires a token');
  await expect(fetch(`http://127.0.0.1:${port + 3}/healthz`)).rejects.toThrow('fetch failed');

  // SQL that would differ between replicas, or that reaches outside, is refused with advice.
  const refused = async (sql: string, message: RegExp) => {
    const { code, err } = await query(sql);
    expect(err).toMatch(message);
    expect(code).toBe(1);
  };
  await refused('insert into t values (random())', /random\(\).*parameter/s);
  await refused("attach 'x' as y", /attach/i);
  await refused('insert into missing values (1)', /no such table: missing/);
  await refused('selec 1', /syntax error/);
}, 120_000);

test('a node that others can reach refuses to start without TLS', async () => {
  const args = ['node', '--id', 'n1', '--cluster', 'c', '--http', '127.0.0.1:0', '--data', join(folder, 'n1')];
  const { code, err } = await windtunnel(...args, '--listen', '0.0.0.0:0');
  expect(code).toBe(1);
  expect(err).toMatch(/0\.0\.0\.0:0 can be reached from other machines.*--tls-cert.*--insecure/);
  const insecure = start([...args, '--listen', '0.0.0.0:0', '--insecure']);
  running.push(insecure);
  await insecure.printed(/"listening"/);
}, 60_000);

describe('one node on its own data', () => {
  const node = (data: string, cluster = 'c') =>
    start(['node', '--id', 'n1', '--cluster', cluster, '--listen', '127.0.0.1:0', '--http', '127.0.0.1:0', '--data', data]);

  let original: string;
  afterAll(() => rmSync(original, { recursive: true, force: true }));
  beforeAll(async () => {
    original = mkdtempSync(join(tmpdir(), 'windtunnel-node-'));
    const first = node(original);
    running.push(first);
    await first.printed(/"role":"leader"/);
    const port = /"grpcPort":(\d+)/.exec(first.out())?.[1];
    for (const sql of ['create table t (a)', 'insert into t values (1)', 'insert into t values (2)']) {
      expect((await windtunnel('query', '--endpoints', `127.0.0.1:${port}`, sql)).code).toBe(0);
    }
    first.child.kill('SIGTERM');
    expect(await first.ended).toMatchObject({ code: 0 });
  });

  /** Returns a copy of the data of a node that wrote two rows and stopped. */
  function written(): string {
    const data = join(folder, 'n1');
    cpSync(original, data, { recursive: true });
    return data;
  }

  async function rowsOf(node: Running): Promise<unknown> {
    const port = /"grpcPort":(\d+)/.exec(node.out())?.[1];
    const read = await windtunnel('query', '--endpoints', `127.0.0.1:${port}`, '--json', 'select a from t order by a');
    return (JSON.parse(read.out) as { results: { rows: unknown }[] }).results[0]?.rows;
  }

  const segments = (data: string) =>
    readdirSync(join(data, 'log'))
      .filter((name) => name.endsWith('.wal'))
      .sort()
      .map((name) => join(data, 'log', name));

  test('is found again, and refused to another cluster', async () => {
    const data = written();
    const stranger = node(data, 'other');
    running.push(stranger);
    expect(await stranger.ended).toMatchObject({ code: 1 });
    expect(stranger.err()).toMatch(/other/);
    expect(stranger.err()).toContain(data);

    const again = node(data);
    running.push(again);
    await again.printed(/"event":"recovered","logEntries":[1-9]/);
    await again.printed(/"role":"leader"/);
    expect(await rowsOf(again)).toEqual([[1], [2]]);
    const second = node(data);
    running.push(second);
    expect(await second.ended).toMatchObject({ code: 1 });
    expect(second.err()).toContain(data);
  }, 120_000);

  test('with a torn tail starts without it', async () => {
    const data = written();
    const last = segments(data).at(-1) as string;
    appendFileSync(last, Buffer.from([0, 0, 0, 9, 1, 2]));
    const again = node(data);
    running.push(again);
    await again.printed(/"role":"leader"/);
    expect(await rowsOf(again)).toEqual([[1], [2]]);
  }, 120_000);

  test('with damage in the middle refuses to start and names segment and offset', async () => {
    const data = written();
    const [segment = ''] = segments(data);
    const bytes = readFileSync(segment);
    const at = Math.floor(statSync(segment).size / 3);
    bytes[at] = (bytes[at] as number) ^ 0xff;
    writeFileSync(segment, bytes);
    const again = node(data);
    running.push(again);
    expect(await again.ended).toMatchObject({ code: 1 });
    expect(again.err()).toContain(segment);
    expect(again.err()).toMatch(/at byte \d+/);
  }, 120_000);

  test('without its log refuses to vote', async () => {
    const data = written();
    for (const segment of segments(data)) truncateSync(segment, 0);
    const again = node(data);
    running.push(again);
    expect(await again.ended).toMatchObject({ code: 1 });
    expect(again.err()).toMatch(/log/);
  }, 120_000);
});
