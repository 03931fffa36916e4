// A user's own system, from its scenario file to the result: started, loaded, disturbed by every
// fault that needs no support from it, and stopped.

import { join } from 'node:path';
import { expect, test } from 'vitest';
import { processesNaming } from '../../../src/harness/systems/testing/processes.ts';
import { scenarioFolder } from '../../../src/cli/testing/scenario-folder.ts';
import { waitForSuccess } from '../testing/wait-for-success.ts';

const TIMEOUT_MS = 180_000;
const PROGRAM = join(import.meta.dirname, '../../../src/harness/systems/testing/member-program.ts');
const folder = scenarioFolder('processes');

/** The members' command lines contain the scenario's name, which reveals processes left behind. */
const scenario = (duration: string, faults: string) => `
  system: {
    kind: 'processes',
    services: {
      store: {
        command: [process.execPath, '${PROGRAM}', '${folder.scenario}-store'],
        prepare: ({ data }) => ['sh', '-c', 'echo fresh >"$0"/value', data],
        env: ({ data }) => ({ DATA: data }),
        ready: { http: '/value' },
      },
      front: {
        count: 2,
        command: ({ name }) => [process.execPath, '${PROGRAM}', '${folder.scenario}-' + name],
        env: ({ address }) => ({ PEER: address('store') }),
        metrics: '/metrics',
      },
    },
  },
  warmup: '500ms', recovery: '500ms',
  loads: {
    values: {
      executor: 'constant-arrival-rate', rate: 20, duration: '${duration}', preAllocatedVUs: 20, maxVUs: 240,
      workload: { kind: 'http', url: '/peer' },
    },
  },
  thresholds: { operations_failed: ['rate<1'], 'metric{name:answers_total}': ['count>10'] },
  faults: [${faults}],`;

test(
  'its members crash, pause and lose their data, and cannot reach one another',
  async () => {
    const results = join(folder.path, 'results');
    const faults = `
      { kind: 'crash', target: 'store', at: '1s', duration: '500ms' },
      { kind: 'partition', between: ['front-1', 'store'], at: '4s', duration: '1s' },
      { kind: 'pause', target: 'front-2', at: '6500ms', duration: '1s' },
      { kind: 'wipe', target: 'store', at: '9s', duration: '500ms' },`;
    const run = folder.start(['run', folder.writeOwn(scenario('12s', faults)), '--results', results]);
    expect((await run.ended).code, run.out() + run.err()).toBe(0);
    const [result] = (await folder.resultOf(results)).scenarios;
    expect(result?.status, run.out()).toBe('complete');
    expect(result?.nodes).toEqual(['store', 'front-1', 'front-2']);
    expect(
      result?.faults.map(({ kind, target, proof }) => [kind, target, proof.proven]),
      run.out(),
    ).toEqual([
      ['crash', 'store', true],
      ['partition', 'front-1 and store', true],
      ['pause', 'front-2', true],
      ['wipe', 'store', true],
    ]);
    expect(result?.thresholds.map(({ metric, passed }) => [metric, passed])).toEqual([
      ['operations_failed', true],
      ['metric{name:answers_total}', true],
    ]);
    expect(result?.memberMetrics?.map(({ name }) => name)).toContain('answers_total');
  },
  TIMEOUT_MS,
);

test.each([
  ['SIGINT', 105],
  ['SIGKILL', null],
] as const)(
  'when the run ends by %s, so do its members',
  async (signal, code) => {
    const results = join(folder.path, 'results');
    const run = folder.start(['run', folder.writeOwn(scenario('10m', '')), '--results', results]);
    await waitForSuccess(run, results);
    // Three members and the links. `afterEach` waits until they have ended.
    expect(processesNaming(`${folder.scenario}-`)).toHaveLength(4);
    run.child.kill(signal);
    expect((await run.ended).code, run.err()).toBe(code);
  },
  TIMEOUT_MS,
);
