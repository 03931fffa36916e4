// Rows share runs, and run side by side.

import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { settle, VirtualClock } from '../../../../runtime/virtual-clock.ts';
import { findSharedResource } from '../../../systems/kinds/compose/shared-resources.ts';
import { watchMachine } from './machine.ts';
import { during, HANGS, type Model, testModel } from '../testing/model.ts';

/** Runs the model with runs that overlap. `most` is the largest number of runs at one time. */
async function sideBySide(only: readonly string[], model: Model = {}) {
  let most = 0;
  const started: string[] = [];
  const matrix = await testModel(only, {
    machine: {},
    ...model,
    async onPlay(folder, running) {
      most = Math.max(most, running.length);
      started.push(folder);
      await settle();
      return model.onPlay?.(folder, running);
    },
  });
  return { ...matrix, most, started };
}

const SOME = ['db:basic', 'deploy'];

describe('a dependency with two callers', () => {
  test('is killed once, and each caller is judged in that run', async () => {
    const { rows, variants } = await testModel(['restart'], { worker: () => 200 });
    expect(rows.map(({ id, outcome, runs }) => [id, outcome, runs])).toEqual([
      ['idle:db:restart', 'passed', ['idle--db--restart/run-1']],
      ['api:db:restart', 'passed', ['idle--db--restart/run-1']],
    ]);
    expect(variants).toHaveLength(2);
  });

  test('gets further runs only for the caller that needs them', async () => {
    const { rows } = await testModel(['restart'], { worker: (atMs, fault) => (atMs < (fault?.startMs ?? Infinity) ? 200 : 0) });
    expect(rows.map(({ outcome, runs }) => [outcome, runs.length])).toEqual([
      ['weak', 2],
      ['passed', 1],
    ]);
  });

  test('shares the longer run of an operation that does not recover', async () => {
    const respond: Model['respond'] = (r) => r.load === 'orders' && r.fault && { error: 'HTTP_503' };
    const { rows, variants } = await testModel(['restart'], { worker: () => 200, respond });
    expect([rows.map(({ outcome }) => outcome), variants.length]).toEqual([['weak', 'weak'], 3]);
  });
});

test('rows side by side give the matrix that they give in sequence, and one line each', async () => {
  const model = during('price', { error: 'HTTP_503' });
  const [alone, together] = [await testModel(SOME, model), await sideBySide(SOME, { ...model, parallel: 3 })];
  expect(together.rows).toEqual(alone.rows);
  expect(together.most).toBe(3);
  expect(together.started.slice(1, 3)).toEqual(['api--db--slow/run-1', 'api--db--silent/run-1']);
  const numbers = together.progress.flatMap((line) => /^\[(\d)\/6\] \S+: /.exec(line)?.[1] ?? []);
  expect(numbers.join('')).toBe('123456');
  expect(together.progress.join('\n')).toContain('plan: 6 failure tests, up to 3 side by side, in about 2');
});

test('the estimate counts the CPU time that each run needs', async () => {
  const { progress } = await sideBySide(SOME, { onPlay: async () => ({ cpuMs: 15_000 }) });
  expect(progress.join('\n')).toMatch(/plan: 6 failure tests, .* in about 1m0\ds/);
});

test('a row is judged after the row slow, which shows who uses the dependency', async () => {
  const { rows } = await sideBySide(['slow', 'restart'], {
    loads: { price: { executor: 'constant-vus', vus: 1, duration: '9s', workload: { kind: 'http', url: '/price' } } },
    respond: (r) => r.isDuring && r.fault?.kind === 'crash' && { error: 'HTTP_503' },
    onPlay: async (folder) => void (folder.includes('slow') && (await settle().then(settle))),
  });
  expect(rows[1]?.weaknesses).toMatchObject([{ kind: 'spreads' }]);
});

test.for<[string, Model, number, string | undefined]>([
  ['two cores', {}, 6, undefined],
  ['little memory', { machine: { freeBytes: () => 1.2e9 } }, 2, undefined],
  ['a machine without room', { machine: { waitForRoom: () => new Promise(() => {}) } }, 1, undefined],
  ['a fixed port', { dbPort: 5432, parallel: 4 }, 1, 'the system has a fixed port'],
  ['an open file', { details: () => ({ outside: ['db writes to /var/db'] }) }, 1, 'db writes to /var/db'],
  ['a changed file', { machine: { findChangedFile: async () => 'state.json' } }, 1, 'state.json was changed'],
  ['a changed file and --parallel', { machine: { findChangedFile: async () => 'state.json' }, parallel: 2 }, 2, undefined],
])('%s allow so many runs at once', async ([, model, most, reason]) => {
  const matrix = await sideBySide(SOME, model);
  const note = matrix.notes.find((each) => each.includes('one after another'));
  expect([matrix.most, note]).toEqual([most, reason && expect.stringContaining(reason)]);
});

test('rows whose system does not start beside another one run again alone', async () => {
  const { rows } = await sideBySide(SOME, {
    onPlay: async (_, running) => running.length > 1 && { problem: 'address already in use', hasReport: false },
  });
  expect(rows.map(({ outcome }) => outcome)).toEqual(Array.from({ length: 6 }, () => 'passed'));
});

test('after Ctrl-C no run starts, and the command waits for those in progress', async () => {
  const { rows, variants } = await sideBySide(SOME, { interruptedIn: 3 });
  expect([variants.length, rows.filter(({ outcome }) => outcome === 'passed').length]).toEqual([4, 2]);
});

describe('the machine', () => {
  test.for([
    [0.5, 700],
    [1.9, 15_400],
  ] as const)('with %d of 2 cores busy has room after %d ms', async ([busyCores, expectedMs]) => {
    const clock = new VirtualClock();
    const startMs = clock.now();
    const readTimes = () => ({ cores: 2, busySeconds: (busyCores * clock.now()) / 1_000 });
    const machine = watchMachine({ clock, folder: undefined, results: '', readTimes });
    const waited = machine.waitForRoom(new AbortController().signal).then(() => clock.now() - startMs);
    await clock.advanceAsync(60_000);
    expect(await waited).toBe(expectedMs);
  });

  test('finds a changed file, but no log, package or result', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'windtunnel-changed-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const clock = Object.assign(new VirtualClock(), { wallTime: () => 1 });
    const machine = watchMachine({ clock, folder, results: join(folder, 'results') });
    for (const name of ['results', 'node_modules', 'data']) mkdirSync(join(folder, name));
    for (const name of ['results/run.json', 'node_modules/a.js', 'api.log']) writeFileSync(join(folder, name), '');
    expect(await machine.findChangedFile()).toBeUndefined();
    writeFileSync(join(folder, 'data', 'shop.db'), '');
    expect(await machine.findChangedFile()).toContain('shop.db');
  });
});

test.for([
  [{ services: { api: { ports: ['80:80'] } }, networks: { default: null } }, undefined],
  [{ services: { api: { network_mode: 'host' } } }, "api uses the host's network"],
  [{ services: { proxy: { volumes: ['/var/run/docker.sock:/var/run/docker.sock:ro'] } } }, "proxy mounts the engine's socket"],
  [{ networks: { back: { ipam: { config: [{ subnet: '10.9.0.0/24' }] } } } }, 'the network back has a fixed subnet'],
])('two runs of the compose file %j share: %s', ([model, shared]) => {
  expect(findSharedResource(model as object)).toBe(shared);
});

test('two runs share the fixed ports that they keep', () => {
  const sharedBy = (port: string) => findSharedResource({ services: { api: { ports: [port] } } }, true);
  expect([sharedBy('80:80'), sharedBy('80')]).toEqual([expect.stringContaining("{ ports: 'free' }"), undefined]);
});

test.each([
  [0.9, 'passed'],
  [0.1, 'weak'],
] as const)(
  'a hang in the first two runs, in a container that waits for a core for %d of the time, is %s',
  async (share, outcome) => {
    const { rows } = await sideBySide(['restart', 'reset'], {
      respond: ({ load, isDuring, fault, run }) => load === 'orders' && isDuring && fault?.kind === 'crash' && run <= 2 && HANGS,
      result(_, { startMs }) {
        const at = [0, 1_000, 2_000].map((ms) => startMs + ms);
        return {
          memberResources: [{ member: 'api-1', service: 'api', source: 'docker', at, figures: { cpuWait: at.map(() => share) } }],
        };
      },
    });
    expect(rows.find(({ failure }) => failure === 'restart')?.outcome).toBe(outcome);
  },
);
