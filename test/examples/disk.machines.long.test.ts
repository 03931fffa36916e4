// Runs the examples of power failures on real servers. A sound system must never be accused.
// @module-tag nightly

import { existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, type TestContext, test } from 'vitest';
import { installed, start } from '../../src/cli/testing/windtunnel.ts';
import { readRun } from '../../src/harness/result/storage/files.ts';
import type { ScenarioResult } from '../../src/harness/result/schema.ts';
import { FUSE } from '../../src/harness/systems/disk/mechanism.ts';
import { findProgram, widened } from '../../src/harness/systems/members/find-program.ts';
import { tryMechanisms } from '../../src/harness/systems/namespaces/mechanisms.ts';
import { PACKET_FILTER } from '../../src/harness/systems/network/packet-mechanisms.ts';
import { BRIDGE_AND_VETH, REWRITING } from '../../src/harness/systems/network/private-network.ts';

const EXAMPLES = installed().examples;
const SERVERS = {
  'redis-power': 'redis-server',
  'postgres-power': 'postgres',
  'nats-power': 'nats-server',
  'etcd-power': 'etcd',
};

const results = mkdtempSync(join(tmpdir(), 'windtunnel-disk-examples-'));
afterAll(() => rmSync(results, { recursive: true, force: true }));

const lacking = (await tryMechanisms([FUSE, BRIDGE_AND_VETH, REWRITING, PACKET_FILTER])).find(({ problem }) => problem);

function missingFor(server: string): string | undefined {
  if (lacking) return `${lacking.mechanism.name}: ${lacking.problem}`;
  if (findProgram(server, widened(process.env['PATH']), EXAMPLES) === undefined) return `there is no ${server} on this machine`;
  return existsSync(join(EXAMPLES, 'node_modules')) ? undefined : 'its packages are missing: npm ci --prefix examples';
}

async function run({ skip }: TestContext, system: keyof typeof SERVERS, env: Record<string, string> = {}, ...flags: string[]) {
  const missing = missingFor(SERVERS[system]);
  if (missing !== undefined) process.stderr.write(`\n!!! SKIPPED: the example ${system} was NOT run: ${missing}\n\n`);
  skip(missing !== undefined);
  const folder = mkdtempSync(join(results, 'run-'));
  const file = join(EXAMPLES, `${system}/power-failure.scenario.ts`);
  const command = start(['run', file, '--results', folder, ...flags], { env });
  const { code } = await command.ended;
  const text = command.out() + command.err();
  expect(readdirSync(folder), text).toHaveLength(1);
  const result = (await readRun(join(folder, readdirSync(folder)[0] ?? ''))).scenarios[0] as ScenarioResult;
  expect(result.faults.length, text).toBeGreaterThan(0);
  // The slow disk only widens the moment of a power failure. On a busy machine, a member may miss it.
  expect(
    result.faults.filter(({ kind, proof }) => kind !== 'slow-disk' && !proof.proven),
    text,
  ).toEqual([]);
  return { code, text, result, proofs: result.faults.flatMap(({ proof }) => proof.observations).join('\n') };
}

function accepted({ code, text, result }: Awaited<ReturnType<typeof run>>): void {
  expect(code, text).toBe(0);
  expect(result.verdicts.correct, text).toBe('valid');
  expect(result.operationsLost).toBe(0);
  expect(result.casualties).toBeUndefined();
  expect(result.simulatedDisks?.members.filter(({ fsyncs }) => fsyncs === 0)).toEqual([]);
}

test('Redis with appendfsync everysec loses acknowledged writes', async (context) => {
  const { code, text, result, proofs } = await run(context, 'redis-power');
  expect(code, text).toBe(95);
  expect(result.operationsLost).toBeGreaterThan(0);
  expect(proofs).toMatch(/unsynced bytes: [\d,]+ of \S*\.aof/);
});

test('Redis with appendfsync always loses none', async (context) => {
  accepted(await run(context, 'redis-power', { APPENDFSYNC: 'always' }));
});

test('PostgreSQL loses nothing', async (context) => {
  accepted(await run(context, 'postgres-power'));
});

test('PostgreSQL with fsync=off loses orders, or does not start again', async (context) => {
  const { code, text, result } = await run(context, 'postgres-power', { FSYNC: 'off' });
  expect(code, text).toBe(result.operationsLost ? 95 : 99);
  expect((result.operationsLost ?? 0) + (result.casualties?.length ?? 0), text).toBeGreaterThan(0);
  expect(text).toMatch(/postgres acknowledged [\d,]+ writes and never synced/);
});

test('NATS JetStream with its defaults loses acknowledged messages', async (context) => {
  const { code, text, result } = await run(context, 'nats-power');
  expect(code, text).toBe(95);
  expect(result.operationsLost).toBeGreaterThan(0);
});

const SEEDS = Array.from({ length: 20 }, (_, at) => at + 1);

test.for(SEEDS)('etcd is valid through torn writes and a partition, with seed %i', async (seed, context) => {
  accepted(await run(context, 'etcd-power', {}, `--seed=${seed}`));
});
