// The random nemesis and the search for the knee, end to end.

import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { readRun } from '../../../src/harness/result/storage/files.ts';
import { loadScenarios } from '../../../src/harness/scenario/discover.ts';
import { faultsOf } from '../../../src/harness/scenario/nemesis.ts';
import { processesNaming } from '../../../src/harness/systems/testing/processes.ts';
import { type Running, start } from '../../../src/cli/testing/windtunnel.ts';
import { light, LONG_TIMEOUT } from '../../../src/cli/testing/scenario-folder.ts';

const TIMEOUT_MS = 180_000;
const SEED = 7;
/** Appears in the command line of every node. */
const NAME = `nemesis-${process.pid}`;

let folder: string;
let running: Running | undefined;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'windtunnel-nemesis-'));
});
afterEach(async () => {
  running?.child.kill('SIGKILL');
  await running?.ended;
  await vi.waitFor(() => expect(processesNaming(`${NAME}-`)).toEqual([]), { timeout: 60_000, interval: 50 });
  rmSync(folder, { recursive: true });
});

/** @param body the scenario without its name */
async function run(body: string) {
  const path = join(folder, `${NAME}.ts`);
  writeFileSync(
    path,
    `import { defineScenario, steps } from '@windtunnel/harness/scenario';
     import { sleep, systemClock } from '@windtunnel/harness/clock';
     export default defineScenario({ name: '${NAME}', description: 'For a test.', warmup: '1s', warmupLimit: '1s', recovery: '1s', operationTimeout: '${LONG_TIMEOUT}', ${body} });`,
  );
  const results = join(folder, 'results');
  running = start(['run', path, '--results', results, '--seed', String(SEED)]);
  const { code } = await running.ended;
  const [only = 'no result'] = readdirSync(results);
  const [result] = (await readRun(join(results, only))).scenarios;
  const [scenario] = await loadScenarios([path], folder);
  return { code, result, scenario, printed: running.out() + running.err() };
}

test(
  'what the seed plans is carried out or skipped with a reason, and nothing acknowledged is lost',
  { tags: 'nightly', timeout: TIMEOUT_MS },
  async () => {
    const load = (workload: object) => JSON.stringify({ ...light('14s', workload), rate: 20, gracefulStop: LONG_TIMEOUT });
    // No fault deposes the leader, because its proof would need an election within a second or two.
    const { code, result, scenario, printed } = await run(`
      loads: { registers: ${load({ kind: 'registers', keys: 5 })}, elements: ${load({ kind: 'set' })} },
      thresholds: { dropped_iterations: ['count>=0'] },
      nemesis: {
        mix: [
          { kind: 'crash', target: 'follower' },
          { kind: 'pause', target: 'follower' },
          { kind: 'restart', target: 'follower' },
        ],
        every: ['2s', '3s'],
        lasts: ['500ms', '1s'],
      },`);
    expect(code, printed).toBe(0);
    expect(result?.verdicts.correct, printed).toBe('valid');
    const planned = scenario === undefined ? [] : faultsOf(scenario, SEED).map(({ fault }) => fault);
    expect(planned.length).toBeGreaterThanOrEqual(3);
    const done = [
      ...(result?.faults ?? []).map(({ kind, startMs }) => ({ kind, atMs: startMs })),
      ...(result?.skippedFaults ?? []).map(({ kind, atMs }) => ({ kind, atMs })),
    ].sort((a, b) => a.atMs - b.atMs);
    expect(done.map(({ kind }) => kind)).toEqual(planned.map(({ kind }) => kind));
    for (const [at, { atMs }] of done.entries()) expect(atMs).toBeGreaterThanOrEqual((planned[at]?.atMs ?? Infinity) - 1);
    // The first fault meets a healthy cluster.
    expect(result?.faults[0], printed).toMatchObject({ kind: planned[0]?.kind, proof: { proven: true } });
    for (const { reason } of result?.skippedFaults ?? []) expect(reason).toMatch(/had not ended yet|there was no leader/);
  },
);

test(
  'a load beyond what the target takes is not held against the run: the knee is found',
  { tags: 'nightly', timeout: TIMEOUT_MS },
  async () => {
    // One operation at a time, each at least 15 ms. No machine can do more than 66 a second.
    // The first step is long, so that a stall at its end leaves less than 5 % of its operations unfinished.
    const { code, result, printed } = await run(`
      system: { kind: 'external' },
      loads: {
        rising: {
          executor: 'ramping-arrival-rate',
          startRate: 10,
          stages: [{ target: 10, duration: '1s' }, { target: 10, duration: '20s' }, ...steps({ from: 110, to: 210, by: 100, duration: '3s' })],
          preAllocatedVUs: 60,
          gracefulStop: '1m',
          workload: {
            kind: 'function',
            run: (() => {
              let last = Promise.resolve();
              return () => (last = last.then(() => sleep(systemClock, 15)));
            })(),
          },
        },
      },
      saturation: { p99: '1m' },
      thresholds: { knee: ['>=10'] },`);
    const saturation = result?.saturation;
    expect(
      saturation?.steps.map(({ rate }) => rate),
      printed,
    ).toEqual([10, 110, 210]);
    for (const step of saturation?.steps ?? []) expect(step.offered).toBeCloseTo(step.rate, 0);
    const [, ...high] = saturation?.steps ?? [];
    for (const step of high) {
      expect(step.held).toBe(false);
      expect(step.achieved).toBeLessThan(67);
    }
    // The target dropped more than it answered.
    expect(high.at(-1)?.dropped).toBeGreaterThan(100);
    expect(result?.totals.dropped).toBeGreaterThan(200);
    // Beside other tests, the machine may have had no CPU to spare. The knee is then only a lower bound.
    const outcome = high[0]?.machine === undefined ? 'found' : 'machine-limited';
    expect(saturation, printed).toMatchObject({ outcome, knee: 10 });
    expect(result?.invalid).toEqual([]);
    expect(code, printed).toBe(0);
    expect(printed).toMatch(outcome === 'found' ? /knee +10\/s/ : /knee +at least 10\/s/);
  },
);
