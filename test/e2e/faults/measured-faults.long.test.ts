// Faults on a running cluster, end to end: each is proven and undone, and its cost is judged.

import { join } from 'node:path';
import { expect, test } from 'vitest';
import { scenarioFolder } from '../../../src/cli/testing/scenario-folder.ts';
import { processesNaming } from '../../../src/harness/systems/testing/processes.ts';
import { windtunnel } from '../../../src/cli/testing/windtunnel.ts';
import { atNight } from '../../../src/runtime/testing/loud-skips.ts';

const folder = scenarioFolder('measured');

test.runIf(atNight('a crash of every node'))(
  'every node is killed once, under load, and nothing acknowledged is lost',
  async () => {
    const results = join(folder.path, 'results');
    // By name, because at a given moment a busy machine may have no leader.
    const crashes = ['n1', 'n2', 'n3'].map(
      (target, at) => `{ kind: 'crash', target: '${target}', at: '${1 + at * 4}s', duration: '1s' }`,
    );
    const path = folder.write({ duration: '14s', more: `faults: [${crashes.join(', ')}]` });
    const { code, out, err } = await windtunnel('run', path, '--results', results);
    const [result] = (await folder.resultOf(results)).scenarios;
    expect([0, 96, 99], out + err).toContain(code);
    // Elections may be late on a busy machine, but every node must have died and come back.
    expect(result?.faults.map((fault) => fault.target)).toEqual(['n1', 'n2', 'n3']);
    for (const fault of result?.faults ?? []) {
      const observed = fault.proof.observations.join('; ');
      expect(observed).toMatch(/ended by SIGKILL/);
      expect(observed).toMatch(/came back on its data/);
      expect(fault.firstWriteMs).toBeGreaterThan(0);
    }
    expect(result?.verdicts.correct).toBe('valid');
    expect(result?.checks[1]?.counts['lost']).toBe(0);
    expect(result?.checks[1]?.counts['acknowledged']).toBeGreaterThan(50);
    expect(result?.roles.filter((change) => change.role === 'down').length).toBeGreaterThanOrEqual(3);
  },
  180_000,
);

test('a partition of a running cluster is carried out, proven and undone; killed meanwhile, the run leaves nothing behind', async () => {
  const results = join(folder.path, 'results');
  const partition = (duration: string) =>
    `faults: [{ kind: 'partition', shape: 'isolate-leader', clients: true, at: '1s', duration: '${duration}' }]`;
  const path = folder.write({ more: partition('2s') });
  // Exit code 96: the machine was too busy to measure.
  const { code, out } = await windtunnel('run', path, '--results', results);
  expect([0, 96, 99], out).toContain(code);
  const [result] = (await folder.resultOf(results)).scenarios;
  expect(result?.faults[0]).toMatchObject({ kind: 'partition', target: 'isolate-leader' });
  expect(result?.faults[0]?.proof.observations).toContain('not one byte passed the links during it');
  expect(result?.verdicts.correct).toBe('valid');

  const endless = folder.write({ duration: '10m', more: partition('5m') });
  const run = folder.start(['run', endless, '--results', join(folder.path, 'killed')]);
  await run.printed(/partition isolate-leader/);
  // Four processes. `afterEach` waits until all of them have ended.
  expect(processesNaming(`${folder.scenario}-`).length).toBe(4);
  run.child.kill('SIGKILL');
}, 120_000);

test('a threshold on what a fault costs ends the run when it is crossed: exit 99', async () => {
  const results = join(folder.path, 'results');
  const path = folder.write({
    duration: '10m',
    more: `faults: [{ kind: 'crash', target: 'leader', at: '1s', duration: '1s' }],
     thresholds: {
       'write_gap{fault:crash}': [{ threshold: 'max<1', abortOnFail: true }],
       first_write: ['max<0.001'],
       operations_lost: ['count==0'],
       'errors{code:session-window}': ['count==0'],
     }`,
  });
  const { code, out } = await windtunnel('run', path, '--results', results);
  // Exit code 96: the machine was too busy to measure.
  expect([99, 96], out).toContain(code);
  const [result] = (await folder.resultOf(results)).scenarios;
  expect(result?.status).toBe('aborted');
  expect(result?.durationMs).toBeLessThan(60_000);
  expect(result?.thresholds.map(({ metric, passed, aborted }) => [metric, passed, aborted])).toEqual([
    ['write_gap{fault:crash}', false, true],
    ['first_write', false, false],
    ['operations_lost', true, false],
    ['errors{code:session-window}', true, false],
    // Added by default.
    ['operations_failed', true, false],
  ]);
  const [crash] = result?.faults ?? [];
  expect(result?.thresholds[0]?.observed).toBe(crash?.longestWriteGapMs);
  expect(crash?.operations).toBeGreaterThan(0);
  expect(crash?.windowEndMs).toBeLessThanOrEqual(result?.durationMs ?? 0);
  expect(result?.operationsLost).toBe(0);
}, 120_000);
