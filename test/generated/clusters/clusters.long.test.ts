// Runs and gates clusters whose costs are known by construction. At night, the seeds are new.

import { globSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { windtunnelIn } from '../../../src/cli/testing/windtunnel.ts';
import { gateSchema } from '../../../src/harness/result/documents/gate.ts';
import { runSchema } from '../../../src/harness/result/schema.ts';
import { freshSeed } from '../../../src/runtime/random.ts';
import { isNightly } from '../../../src/runtime/testing/nightly.ts';
import { drawCluster, knownCosts, USUAL } from './draw-cluster.ts';
import { writeCluster } from './write-cluster.ts';

const NIGHTLY_SEEDS = 12;
const TIMEOUT = { timeout: 600_000 };
/** The usual temporary folder may be in memory, where no write reaches a disk. */
const ON_DISK = { TMPDIR: '/var/tmp' };

const given = process.env['CLUSTER_SEEDS']?.split(',').map(Number);
const seeds = given ?? Array.from({ length: isNightly ? NIGHTLY_SEEDS : 1 }, () => freshSeed());

async function play(args, base, { head = base, env = ON_DISK, more = '' } = {}) {
  const folder = mkdtempSync(join(tmpdir(), 'windtunnel-cluster-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  writeCluster(folder, base, head, more);
  const { code, out, err } = await windtunnelIn(folder, [args[0], './store.scenario.ts', ...args.slice(1)], env);
  const [file] = globSync(join(folder, 'results', '*', `${args[0]}.json`));
  expect(file, err).toBeDefined();
  return { code, out, result: JSON.parse(readFileSync(file, 'utf8')) };
}

async function run(settings, options) {
  const { code, out, result } = await play(['run'], settings, options);
  expect(code, out).toBe(0);
  const { costs } = runSchema.parse(result).scenarios[0];
  return { out, costs, account: (name) => costs.accounts.find((each) => each.name === name) };
}

async function gate(base, head) {
  const { code, out, result } = await play(['gate', '--base=HEAD', '--counts-only'], base, { head });
  const { subjects } = gateSchema.parse(result);
  return { code, out, subjects, worse: subjects.filter(({ verdict }) => verdict === 'slower').map(({ id }) => id) };
}

/** Heartbeats at the edges of a period make a figure differ by a few percent. */
function expectNear(value, known, allowance = 0) {
  expect(Math.abs(value - known), `${value} instead of ${known}`).toBeLessThanOrEqual(0.15 * known + allowance);
}

test('a run counts the bytes, pages and syncs of a write, and shows them', TIMEOUT, async () => {
  const settings = { ...USUAL, leaderSyncs: 2, entryBytes: 20_000, logBytes: 1_000, zeroedBytes: 2 ** 20 };
  const { out, account } = await run(settings);
  const known = knownCosts(settings);
  const write = account('each write');
  expectNear(write.figures.bytes.value, known.writeBytes);
  expectNear(write.figures.diskBytes.value, known.writeDiskBytes);
  expectNear(write.counters.store_syncs_total.value, known.writeSyncs);
  expectNear(write.figures.logBytes.value, settings.logBytes);
  expect(account('each read').figures.bytes.value).toBeLessThan(known.writeBytes / 10);
  expect(out).toMatch(/each write: \d+ KiB in [\d.]+ messages between members/);
});

test('a run names what it could not see', TIMEOUT, async () => {
  const { costs, account } = await run(USUAL, { env: { TMPDIR: '/dev/shm' }, more: 'readCalls: false,' });
  expect(Object.keys(account('each write').figures)).toEqual(['aloneMs', 'cpuMs', 'memoryBytes', 'logBytes']);
  expect(costs.notSeen.map(({ reason }) => reason)).toEqual([
    expect.stringContaining('readCalls'),
    expect.stringContaining('TMPDIR'),
  ]);
});

test('the gate fails for more syncs under a checked load, whichever member leads', { ...TIMEOUT, tags: 'nightly' }, async () => {
  const { code, out, worse, subjects } = await gate(USUAL, { ...USUAL, leaderSyncs: 4, leader: 1 });
  expect(code, out).toBe(94);
  expect(worse).toContain('store each write: bytes to disk');
  expect(worse.filter((id) => id.includes('between members'))).toEqual([]);
  expect(subjects.find(({ id }) => id === 'store each write: bytes to disk').causes[0].name).toBe('store_syncs_total');
});

test.for<[string, object, object, string]>([
  ['a wait under concurrency', {}, { contendedMs: 200 }, 'under load: mean response time'],
  ['a follower that never catches up', { fault: 'crash' }, { copyAfterMs: 60_000 }, 'crash of follower: time to catch up'],
  ['a stall at every third fault', { fault: 'crash' }, { stallMs: 1_500, stallEvery: 3 }, 'crash of follower: longest gap'],
])('the gate fails for %s', { ...TIMEOUT, tags: 'nightly' }, async ([, ofBoth, change, id]) => {
  const { code, out, worse } = await gate({ ...USUAL, ...ofBoth }, { ...USUAL, ...ofBoth, ...change });
  expect(code, out).toBe(94);
  expect(worse, out).toContain(`store ${id}`);
});

test.for(seeds)('the cluster of the seed %d costs what it was built to', { ...TIMEOUT, tags: 'nightly' }, async (seed) => {
  const { base, head, risen } = drawCluster(seed);
  const { code, out, worse, subjects } = await gate(base, head);
  expect(code, `${JSON.stringify({ base, head })}\n${out}`).toBe(risen === undefined ? 0 : 94);
  expect(worse).toEqual(risen === undefined ? [] : expect.arrayContaining([expect.stringContaining(risen)]));
  const known = knownCosts(base);
  const ofBase = (id) => subjects.find((each) => each.id === `store ${id}`)?.base;
  expectNear(ofBase('idle second: bytes between members'), known.idleBytes);
  // If requests keep to the first member, and another one leads in HEAD, no operation can be compared.
  if (base.entry === 'first' && (base.leader === 0) !== (head.leader === 0)) return;
  expectNear(ofBase('each write: bytes between members'), known.writeBytes);
  expectNear(ofBase('each write: bytes to disk'), known.writeDiskBytes);
  expectNear(ofBase('each read: bytes between members') ?? 0, known.readBytes, base.messageBytes);
});
