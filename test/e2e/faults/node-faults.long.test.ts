// Faults of nodes and known-bad nodes, end to end. What happens to each node is proven. A good
// cluster keeps its promises through all faults, and a bad one does not.

import { mkdtempSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { readRun } from '../../../src/harness/result/storage/files.ts';
import type { Fault } from '../../../src/harness/scenario/scenario.ts';
import { ALLOW_COST_OF_FAULTS, light, LONG_TIMEOUT, scenarioFolder } from '../../../src/cli/testing/scenario-folder.ts';

const TIMEOUT_MS = 180_000;
const folder = scenarioFolder('node-faults');

/** A light load whose last operations are not cut off. */
const patient = (duration: string, workload: object) => ({ ...light(duration, workload), rate: 20, gracefulStop: LONG_TIMEOUT });

/** A defect shows only if the fault meets operations under way. */
const busy = (duration: string, workload: object) => ({ executor: 'constant-vus', vus: 4, duration, workload });

/** @param canary the defect of all nodes */
async function run(faults: readonly Fault[], seconds: number, canary?: string) {
  const load = canary === undefined ? patient : busy;
  const env: Record<string, string> = canary === undefined ? {} : { WINDTUNNEL_CANARY_NODE: `*=${canary}` };
  const limits = `operationTimeout: '${LONG_TIMEOUT}', ${ALLOW_COST_OF_FAULTS}`;
  const path = folder.writeOwn(
    `warmup: '1s', warmupLimit: '1s', ${canary === undefined ? limits : "recovery: '1s',"}
      loads: {
        registers: ${JSON.stringify(load(`${seconds}s`, { kind: 'registers', keys: 5 }))},
        elements: ${JSON.stringify(load(`${seconds}s`, { kind: 'set' }))},
      },
      faults: ${JSON.stringify(faults)}`,
  );
  const results = mkdtempSync(join(folder.path, 'results-'));
  const running = folder.start(['run', path, '--results', results], { env });
  const { code } = await running.ended;
  const [only = 'no result'] = readdirSync(results);
  const [result] = (await readRun(join(results, only))).scenarios;
  return { code, result, printed: running.out() + running.err() };
}

test(
  'a slow disk, skewed clocks, a planned restart and a full disk each befall their nodes, and nothing acknowledged is lost',
  { tags: 'nightly', timeout: TIMEOUT_MS },
  async () => {
    // Faults that need running nodes come first, because a busy machine restarts nodes slowly.
    // A disk fault shows only if the node writes meanwhile, so it must outlast a stall and an election.
    const { code, result, printed } = await run(
      [
        { kind: 'slow-disk', target: 'n3', at: '1s', duration: '5s', delay: '200ms' },
        { kind: 'clock-skew', target: 'all', at: '7s', duration: '2s', offset: '-1h', drift: 2 },
        { kind: 'restart', target: 'n1', at: '10s', duration: '1s' },
        { kind: 'full-disk', target: 'n2', at: '19s', duration: '5s' },
      ],
      26,
    );
    expect(code, printed).toBe(0);
    const observed = result?.faults.map((fault) => fault.proof.observations.join('; ')) ?? [];
    expect(observed[0]).toMatch(/\d+ writes to the disk of n3 took/);
    for (const node of ['n1', 'n2', 'n3'])
      expect(observed[1]).toMatch(new RegExp(`the clock of ${node} was .* behind at the beg`));
    expect(observed[2]).toMatch(/n1.* ended in good order/);
    expect(observed[3]).toMatch(/n2.* ended by itself when its disk was full/);
    expect(result?.verdicts.correct, printed).toBe('valid');
    // A node that the harness stopped must not count as ended by itself.
    expect(result?.invalid.join()).not.toContain('by itself (');
  },
);

test(
  'a node that lost its data catches up and votes again, and nothing acknowledged is lost',
  { tags: 'nightly', timeout: TIMEOUT_MS },
  async () => {
    const { code, result, printed } = await run([{ kind: 'wipe', target: 'leader', at: '1s', duration: '3s' }], 6);
    expect(code, printed).toBe(0);
    expect(result?.faults[0]?.proof.observations.join('; ')).toMatch(/its data was deleted.*caught up from nothing/);
    expect(result?.verdicts.correct, printed).toBe('valid');
  },
);

/** The nodes come back after the load, in time for the final reads. */
const CRASH_OF_ALL: Fault[] = [{ kind: 'crash', target: 'all', at: '3s', duration: '1s' }];

test('when all nodes are killed at once, nothing acknowledged is lost', { tags: 'nightly', timeout: TIMEOUT_MS }, async () => {
  const { code, result, printed } = await run(CRASH_OF_ALL, 4);
  expect(code, printed).toBe(0);
  expect(result?.verdicts.correct).toBe('valid');
  expect(result?.faults[0]?.nodes).toEqual(['n1', 'n2', 'n3']);
});

test(
  'nodes that lied about their disks lose writes when all are killed at once: exit 95',
  { tags: 'nightly', timeout: TIMEOUT_MS },
  async () => {
    const { code, result, printed } = await run(CRASH_OF_ALL, 4, 'ack-before-fsync');
    expect(code, printed).toBe(95);
    expect(result?.faults[0]?.nodes).toEqual(['n1', 'n2', 'n3']);
    expect(result?.checks.find(({ checker }) => checker === 'acknowledged-writes')).toMatchObject({ verdict: 'violated' });
    expect(result?.checks[1]?.counts['lost']).toBeGreaterThan(0);
  },
);

test(
  'nodes that apply a repeated write again are found when a leader gives up writes that were committed: exit 95',
  { tags: 'nightly', timeout: TIMEOUT_MS },
  async () => {
    // The leader's disk stalls, others elect a new one, and clients retry unanswered writes.
    const stall: Fault[] = [{ kind: 'slow-disk', target: 'leader', at: '3s', duration: '5s', delay: '3s' }];
    const bad = await run(stall, 10, 'lost-dedup');
    expect(bad.code, bad.printed).toBe(95);
  },
);

test(
  'stale-lease: a leader whose clock is far too slow answers stale reads, and the checker finds them: exit 95',
  // An overloaded machine can cause an election between the two faults. Then no read is stale.
  { tags: 'nightly', timeout: TIMEOUT_MS, retry: { count: 2, condition: /^the faults hit different leaders/ } },
  async () => {
    const results = mkdtempSync(join(folder.path, 'results-'));
    const running = folder.start(['run', 'stale-lease', '--results', results]);
    const { code } = await running.ended;
    const [skew, partition] = (await folder.resultOf(results)).scenarios[0]?.faults ?? [];
    expect(partition?.nodes, 'the faults hit different leaders').toEqual(skew?.nodes);
    expect(code, running.out() + running.err()).toBe(95);
  },
);
