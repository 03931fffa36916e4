// What a run warns of without failing, from the generators to the screen and run.json.

import { globSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { readRun } from '../../../src/harness/result/storage/files.ts';
import { EXIT } from '../../../src/runtime/exit-code.ts';
import { scenarioFolder } from '../../../src/cli/testing/scenario-folder.ts';

const folder = scenarioFolder('warnings');

test('iterations that are cut off, rows that run out and a low percentile are named', async () => {
  writeFileSync(join(folder.path, 'rows.csv'), 'name\nann\nbo\ncy\ndi\n');
  const file = folder.writeOwn(`
    system: { kind: 'external' }, generators: 2, warmup: '0s', operationTimeout: '10m',
    loads: {
      sleepers: { executor: 'constant-vus', vus: 2, duration: '3s', gracefulStop: '0s', workload: { kind: 'function', run: ({ pause }) => pause('1h') } },
      readers: { executor: 'constant-vus', vus: 2, duration: '1m', data: { row: { file: 'rows.csv', order: 'once' } }, workload: { kind: 'function', run: () => {} } },
    },
    thresholds: { response_time: ['p(0.95)<60s'] }`);
  const results = join(folder.path, 'results');
  const running = folder.start(['run', file, '--results', results, '--traces', 'off']);
  expect((await running.ended).code, running.out() + running.err()).toBe(EXIT.invalid);
  const { scenarios } = await readRun(globSync(join(results, '*/run.json'))[0] as string);
  expect(scenarios[0]?.reasons?.map(({ kind }) => kind)).toEqual(['cut-off', 'out-of-rows', 'low-percentile']);
  expect(running.out()).toContain('2 of 2 iterations of the load sleepers were cut off');
  expect(running.out()).toContain('the load readers ended early, after 4 iterations');
  expect(running.err()).toContain('did you mean p(95)?');
});
