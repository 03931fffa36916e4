// Runs real clusters on a private network. Their own logs and status pages must show each fault.

import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { afterAll, expect, test, type TestContext } from 'vitest';
import { installed, start } from '../../src/cli/testing/windtunnel.ts';
import { readRun } from '../../src/harness/result/storage/files.ts';
import type { ScenarioResult } from '../../src/harness/result/schema.ts';
import { findProgram, widened } from '../../src/harness/systems/members/find-program.ts';
import { BRIDGE_AND_VETH } from '../../src/harness/systems/network/private-network.ts';

const EXAMPLES = installed().examples;
const results = mkdtempSync(join(tmpdir(), 'windtunnel-clusters-'));
afterAll(() => rmSync(results, { recursive: true, force: true }));

async function missingFor(program: string): Promise<string | undefined> {
  if (findProgram(program, widened(process.env['PATH']), EXAMPLES) === undefined) return `there is no ${program} on this machine`;
  if (!existsSync(join(EXAMPLES, 'node_modules'))) return 'its packages are missing: npm ci --prefix examples';
  return BRIDGE_AND_VETH.probe();
}

async function run(file: string, program: string, exitCode: number, { skip, onTestFinished }: TestContext) {
  const missing = await missingFor(program);
  skip(missing !== undefined, missing);
  const folder = mkdtempSync(join(results, 'run-'));
  const command = start(['run', resolve(EXAMPLES, file), '--results', folder]);
  onTestFinished(() => void command.child.kill());
  const { code } = await command.ended;
  const output = command.out() + command.err();
  expect(code, output).toBe(exitCode);
  const written = join(folder, readdirSync(folder)[0] ?? 'nothing was written');
  const result = (await readRun(written)).scenarios[0] as ScenarioResult;
  expect(
    result.faults.filter(({ proof }) => !proof.proven),
    output,
  ).toEqual([]);
  const logs = (...members: string[]) =>
    members.map((member) => readFileSync(join(written, result.name, `${member}.log`), 'utf8')).join('');
  return { result, logs, output };
}

// Each run has a network of its own, and mostly waits for the timers of its cluster.
test.concurrent('Sentinel replaces a primary that is cut off with its clients, and their writes are lost', async (context) => {
  const { result, logs } = await run('sentinel/partition.scenario.ts', 'redis-sentinel', 95, context);
  expect(result.checks).toContainEqual(expect.objectContaining({ checker: 'acknowledged-writes', verdict: 'violated' }));
  const sentinels = logs('sentinel-1', 'sentinel-2', 'sentinel-3');
  expect(sentinels).toMatch(/\+odown master votes 10\.77\.0\.11 6379/);
  expect(sentinels).toMatch(/\+switch-master votes 10\.77\.0\.11 6379 10\.77\.0\.1[23] 6379/);
});

test.concurrent('redis-cli forms a cluster, a member joins it and one leaves, and a fault reaches a folder', async (context) => {
  const { result, logs } = await run(
    join(import.meta.dirname, '../../src/harness/testing/redis-members.scenario.ts'),
    'redis-server',
    0,
    context,
  );
  expect(logs('redis-1')).toContain('All 16384 slots covered');
  const seen = result.faults.map(({ kind, proof }) => `${kind}: ${proof.observations.at(-1)}`);
  expect(seen).toEqual([
    'read-nodes: nodes.conf of redis-1 had 3 members',
    'join: its `join` ran redis-cli, which succeeded',
    'read-nodes: nodes.conf of redis-4 had 4 members',
    expect.stringMatching(/^leave: redis-4 ran before, and has ended/),
    'read-nodes: nodes.conf of redis-1 had 3 members',
  ]);
});

test('no message reaches a NATS server that is cut off, and the others elect a leader', { tags: 'nightly' }, async (context) => {
  const { result, logs, output } = await run('nats/partition.scenario.ts', 'nats-server', 0, context);
  expect(result.verdicts.correct, output).toBe('valid');
  const [partition, counted] = result.faults;
  const [old] = partition?.nodes ?? [];
  expect(counted?.proof.observations).toContain(`${old} got 0 messages on 2 routes`);
  const others = ['nats-1', 'nats-2', 'nats-3'].filter((member) => member !== old);
  expect(logs(...others)).toContain("new stream leader for '$G > votes'");
  const during = result.roles.filter(({ atMs }) => atMs > (partition?.startMs ?? 0) && atMs < (partition?.endMs ?? 0));
  expect(during).toContainEqual(expect.objectContaining({ role: 'leader', node: expect.toBeOneOf(others) }));
});

test('Redis Cluster replaces a primary that is cut off, and its last writes are lost', { tags: 'nightly' }, async (context) => {
  const { result, logs } = await run('redis-cluster/partition.scenario.ts', 'redis-server', 95, context);
  expect(result.checks).toContainEqual(expect.objectContaining({ checker: 'acknowledged-writes', verdict: 'violated' }));
  expect(logs('redis-1')).toMatch(/Cluster state changed: fail.*Reconfiguring myself as a replica/s);
  expect(logs('redis-4', 'redis-5', 'redis-6')).toContain('Failover election won');
});
