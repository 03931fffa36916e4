// --find-max-rate against real servers. The tests of the search itself are in src/harness/run/max-rate.

import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { scenarioFolder } from '../../../src/cli/testing/scenario-folder.ts';
import { known } from '../../../src/runtime/assert.ts';

const folder = scenarioFolder('max-rate');
/** Each try has 20 iterations or more, and lasts about a second. */
const SHORT_TRIES = ['--find-max-rate', '--duration', '1s', '--warmup', '0s', '--timeout', '1m', '--traces', 'off'];
const PATIENCE = { timeout: 100_000, interval: 50 };

/** Writes a server that logs each start and request beside its file, and runs `respond` with the number of that start. */
function writeSystem(respond: string): { readonly system: string; readonly readLog: () => string[] } {
  const log = join(folder.path, 'server.log');
  const file = join(folder.path, 'server.mjs');
  writeFileSync(log, '');
  writeFileSync(
    file,
    `import { appendFileSync, readFileSync } from 'node:fs';
    import { createServer } from 'node:http';
    const log = ${JSON.stringify(log)};
    appendFileSync(log, 'start\\n');
    const starts = readFileSync(log, 'utf8').match(/start/g).length;
    let count = 0;
    createServer((request, response) => {
      appendFileSync(log, 'request\\n');
      count++;
      ${respond};
    }).listen(process.env.PORT, '127.0.0.1');`,
  );
  const services = { api: { command: [process.execPath, file] } };
  return {
    system: JSON.stringify({ kind: 'processes', services }),
    readLog: () => readFileSync(log, 'utf8').trim().split('\n'),
  };
}

function writeScenario(system: string, workload: string): string {
  return folder.writeOwn(`system: ${system},
    loads: { main: { executor: 'constant-arrival-rate', rate: 20, duration: '1m', preAllocatedVUs: 50, workload: ${workload} } }`);
}

test('a checked load gets a new system for each try, and a violation in a later try ends with 95', async () => {
  const { system, readLog } = writeSystem('response.end(String(starts === 1 ? count : 7))');
  const file = writeScenario(
    system,
    "{ kind: 'unique-ids', client: ({ http }) => ({ generate: async () => (await http.get('/')).json() }) }",
  );
  const results = join(folder.path, 'results');
  const running = folder.start(['run', file, ...SHORT_TRIES, '--results', results]);
  expect((await running.ended).code, running.err()).toBe(95);
  const run = await folder.resultOf(results);
  const { maxRate, historyFiles } = known(run.scenarios[0], 'the scenario');
  expect(maxRate).toMatchObject({ outcome: 'stopped', tries: [{ rate: 20 }, { breach: { kind: 'violation' } }] });
  expect(readLog().filter((line) => line === 'start')).toHaveLength(2);
  expect(historyFiles.map((path) => existsSync(join(results, run.id, path)))).toEqual([true]);
  expect(readFileSync(join(results, run.id, 'report.html'), 'utf8')).toContain('results were wrong');
}, 120_000);

test('a plain load keeps its system, and Ctrl-C keeps the tries so far', { tags: 'nightly', timeout: 120_000 }, async () => {
  const { system, readLog } = writeSystem("response.end('ok')");
  const file = writeScenario(system, "{ kind: 'http', url: '/' }");
  const results = join(folder.path, 'results');
  const running = folder.start(['run', file, ...SHORT_TRIES, '--results', results]);
  await vi.waitFor(() => expect(readLog().length).toBeGreaterThan(25), PATIENCE);
  running.child.kill('SIGINT');
  expect((await running.ended).code, running.err()).toBe(105);
  const run = await folder.resultOf(results);
  const { maxRate, metricsFile = '' } = known(run.scenarios[0], 'the scenario');
  expect(maxRate?.outcome).toBe('stopped');
  expect(maxRate?.tries[0]?.rate).toBe(20);
  expect(readLog().filter((line) => line === 'start')).toHaveLength(1);
  expect(existsSync(join(results, run.id, metricsFile))).toBe(true);
});
