// Faults of nodes and known-bad nodes, end to end. What happens to each node is proven. A good
// cluster keeps its promises through all faults, and a bad one does not.

import { mkdtempSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { readRun } from '../../../src/harness/result/storage/files.ts';
import type { Fault } from '../../../src/harness/scenario/scenario.ts';
import { light, scenarioFolder } from '../../../src/cli/testing/scenario-folder.ts';

const TIMEOUT_MS = 180_000;
const folder = scenarioFolder('node-faults');

/** A defect shows only if the fault meets operations under way. */
const busy = (duration: string, workload: object) => ({ executor: 'constant-vus', vus: 4, duration, workload });

async function run(faults: readonly Fault[], seconds: number, load = light, env: Record<string, string> = {}) {
  const path = folder.writeOwn(
    `warmup: '1s', warmupLimit: '1s', recovery: '1s',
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
    // Late elections on a busy machine may make the run invalid. The processes' behaviour counts.
    expect([0, 96, 99], printed).toContain(code);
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
  TIMEOUT_MS,
);

test(
  'a node that lost its data catches up and votes again, and nothing acknowledged is lost',
  async () => {
    const { code, result, printed } = await run([{ kind: 'wipe', target: 'leader', at: '2s', duration: '1s' }], 6);
    expect([0, 96, 99], printed).toContain(code);
    expect(result?.faults[0]?.proof.observations.join('; ')).toMatch(/its data was deleted.*caught up from nothing/);
    expect(result?.verdicts.correct, printed).toBe('valid');
  },
  TIMEOUT_MS,
);

test(
  'when all nodes are killed at once nothing acknowledged is lost, unless they lied about their disks: exit 95',
  async () => {
    const powerFailure: Fault[] = [{ kind: 'crash', target: 'all', at: '3s', duration: '1s' }];
    const good = await run(powerFailure, 6, busy);
    expect([0, 96, 99], good.printed).toContain(good.code);
    expect(good.result?.verdicts.correct).toBe('valid');
    expect(good.result?.faults[0]?.nodes).toEqual(['n1', 'n2', 'n3']);
    const bad = await run(powerFailure, 6, busy, { WINDTUNNEL_CANARY_NODE: '*=ack-before-fsync' });
    expect(bad.code, bad.printed).toBe(95);
    expect(bad.result?.checks.find(({ checker }) => checker === 'acknowledged-writes')).toMatchObject({ verdict: 'violated' });
    expect(bad.result?.checks[1]?.counts['lost']).toBeGreaterThan(0);
  },
  TIMEOUT_MS,
);

test(
  'nodes that apply a repeated write again are found when a leader gives up writes that were committed: exit 95',
  async () => {
    // The leader's disk stalls, others elect a new one, and clients retry unanswered writes.
    const stall: Fault[] = [{ kind: 'slow-disk', target: 'leader', at: '3s', duration: '5s', delay: '3s' }];
    const bad = await run(stall, 10, busy, { WINDTUNNEL_CANARY_NODE: '*=lost-dedup' });
    expect(bad.code, bad.printed).toBe(95);
  },
  TIMEOUT_MS,
);

test(
  'stale-lease: a leader whose clock is far too slow answers stale reads, and the checker finds them: exit 95',
  // An overloaded machine can cause an election between the two faults. Then no read is stale.
  { timeout: TIMEOUT_MS, retry: { count: 2, condition: /^the faults hit different leaders|INVALID/ } },
  async () => {
    const results = mkdtempSync(join(folder.path, 'results-'));
    const running = folder.start(['run', 'stale-lease', '--results', results]);
    const { code } = await running.ended;
    const [skew, partition] = (await folder.resultOf(results)).scenarios[0]?.faults ?? [];
    expect(partition?.nodes, 'the faults hit different leaders').toEqual(skew?.nodes);
    expect(code, running.out() + running.err()).toBe(95);
  },
);
