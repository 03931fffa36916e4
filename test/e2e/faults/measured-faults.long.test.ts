// Faults on a running cluster, end to end: each is proven and undone, and its cost is judged.

import { join } from 'node:path';
import { expect, test } from 'vitest';
import { ALLOW_COST_OF_FAULTS, LONG_TIMEOUT, scenarioFolder, waitUntilSaved } from '../../../src/cli/testing/scenario-folder.ts';
import { processesNaming } from '../../../src/harness/systems/testing/processes.ts';
import { windtunnel } from '../../../src/cli/testing/windtunnel.ts';

const folder = scenarioFolder('measured');

test(
  'every node is killed once, under load, and nothing acknowledged is lost',
  { tags: 'nightly', timeout: 180_000 },
  async () => {
    const results = join(folder.path, 'results');
    // By name, because at a given moment a busy machine may have no leader.
    const crashes = ['n1', 'n2', 'n3'].map(
      (target, at) => `{ kind: 'crash', target: '${target}', at: '${1 + at * 8}s', duration: '3s' }`,
    );
    const path = folder.write({
      duration: '22s',
      timeout: LONG_TIMEOUT,
      more: `faults: [${crashes.join(', ')}], ${ALLOW_COST_OF_FAULTS}`,
    });
    const { code, out, err } = await windtunnel('run', path, '--results', results);
    const [result] = (await folder.resultOf(results)).scenarios;
    expect(code, out + err).toBe(0);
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
);

const partition = (duration: string) =>
  `faults: [{ kind: 'partition', shape: 'isolate-leader', clients: true, at: '1s', duration: '${duration}' }], ${ALLOW_COST_OF_FAULTS}`;

test('a partition of a running cluster is carried out, proven and undone', { tags: 'nightly' }, async () => {
  const results = join(folder.path, 'results');
  // The proof needs an election during the partition, which takes long on an overloaded machine.
  const path = folder.write({ duration: '7s', timeout: LONG_TIMEOUT, more: partition('5s') });
  const { code, out, err } = await windtunnel('run', path, '--results', results);
  expect(code, out + err).toBe(0);
  const [result] = (await folder.resultOf(results)).scenarios;
  expect(result?.faults[0]).toMatchObject({ kind: 'partition', target: 'isolate-leader' });
  expect(result?.faults[0]?.proof.observations).toContain('not one byte passed the links during it');
  expect(result?.verdicts.correct).toBe('valid');
});

test('a run that is killed during a partition leaves nothing behind', { tags: 'nightly' }, async () => {
  const results = join(folder.path, 'results');
  const run = folder.start(['run', folder.write({ duration: '10m', more: partition('5m') }), '--results', results]);
  await waitUntilSaved(results, ({ scenarios }) => scenarios[0]?.faults.length === 1);
  // Four processes. `afterEach` waits until all of them have ended.
  expect(processesNaming(`${folder.scenario}-`).length).toBe(4);
  run.child.kill('SIGKILL');
});

test(
  'a threshold on what a fault costs ends the run when it is crossed: exit 99',
  { tags: 'nightly', timeout: 120_000 },
  async () => {
    const results = join(folder.path, 'results');
    const path = folder.write({
      duration: '10m',
      nodes: 1,
      timeout: LONG_TIMEOUT,
      more: `faults: [{ kind: 'crash', target: 'leader', at: '1s', duration: '1s' }],
     thresholds: {
       'write_gap{fault:crash}': [{ threshold: 'max<1', abortOnFail: true }],
       first_write: ['max<0.001'],
       operations_lost: ['count==0'],
       'errors{code:session-window}': ['count==0'],
       operations_failed: ['rate<=1'],
     }`,
    });
    const { code, out } = await windtunnel('run', path, '--results', results);
    expect(code, out).toBe(99);
    const [result] = (await folder.resultOf(results)).scenarios;
    expect(result?.status).toBe('aborted');
    expect(result?.thresholds.map(({ metric, passed, aborted }) => [metric, passed, aborted])).toEqual([
      ['write_gap{fault:crash}', false, true],
      ['first_write', false, false],
      ['operations_lost', true, false],
      ['errors{code:session-window}', true, false],
      ['operations_failed', true, false],
    ]);
    const [crash] = result?.faults ?? [];
    expect(result?.thresholds[0]?.observed).toBe(crash?.longestWriteGapMs);
    expect(crash?.operations).toBeGreaterThan(0);
    expect(crash?.windowEndMs).toBeLessThanOrEqual(result?.durationMs ?? 0);
    expect(result?.operationsLost).toBe(0);
  },
);
