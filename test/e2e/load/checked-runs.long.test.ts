// Runs checked workloads from the command line, and looks at what users see.

import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { scenarioFolder } from '../../../src/cli/testing/scenario-folder.ts';

const folder = scenarioFolder('checked');

/** The clients keep their data themselves, so the member only has to run. It leaves a file behind, to show that it started. */
async function run(load: string, more = '') {
  const program = "require('fs').writeFileSync('started', ''); require('net').createServer().listen(0, '127.0.0.1')";
  const file = folder.writeOwn(`
    system: { kind: 'processes', services: { db: { command: [process.execPath, '-e', ${JSON.stringify(program)}], ready: 'started' } } },
    warmup: '0s', loads: { main: ${load} }, ${more}`);
  const running = folder.start(['run', file, '--traces', 'off', '--links', 'off'], { cwd: folder.path });
  const { code } = await running.ended;
  return { code, output: (running.out() + running.err()).replaceAll(/\s+/g, ' ') };
}

test('a late generator gives a warning, unless a threshold is about times', async () => {
  // Each call blocks the generator for four times the gap between two arrivals.
  const late = `{ executor: 'constant-arrival-rate', rate: 20, duration: '1s', preAllocatedVUs: 30, gracefulStop: '1m', workload: {
    kind: 'unique-ids',
    client: () => ({ generate: async () => (Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 200), crypto.randomUUID()) }),
  } }`;
  expect(await run(late)).toEqual({ code: 0, output: expect.stringContaining('the times and rates of this run are unreliable') });
  expect(await run(late, "thresholds: { response_time: ['max<600000'] }")).toMatchObject({ code: 96 });
});

test('a lock that is never free again fails the run', async () => {
  const { code, output } = await run(`{ executor: 'shared-iterations', vus: 1, iterations: 120, workload: {
    kind: 'lock', lease: '100ms', hold: '20ms',
    client: () => ({ acquire: async (key, owner) => owner <= 10, release: async () => {} }),
  } }`);
  expect(code, output).toBe(99);
  expect(output).toContain('`acquire` made no progress: the last 90 operations were all refused (lock-held)');
  expect(output).toContain('30 of them succeeded, 90 refused');
});

test('a client with the wrong functions is refused before the system starts', async () => {
  const { code, output } = await run(`{ executor: 'constant-vus', vus: 1, duration: '1s', workload: {
    kind: 'set',
    async client({ http }) { await http.get('/'); return new (class { async add() {} async read() {} })(); },
  } }`);
  expect(code, output).toBe(1);
  expect(output).toContain('loads.main.workload.client must return an object with the function readAll(); it has add, read');
  expect(existsSync(join(folder.path, 'started'))).toBe(false);
});
