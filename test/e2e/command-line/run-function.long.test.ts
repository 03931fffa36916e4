// The function `run`. examples/vitest has its ordinary use.

import { execFile } from 'node:child_process';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { afterAll, expect, test, vi } from 'vitest';
import { external, processes, type Scenario } from '../../../src/harness/scenario/scenario.ts';
import { known } from '../../../src/runtime/assert.ts';
import { run, RUN_MODULE, RunError } from '../testing/installed-run.ts';

const results = mkdtempSync(join(tmpdir(), 'windtunnel-function-'));
afterAll(() => rmSync(results, { recursive: true, force: true }));

/** Its server writes its process id to `file` when it gets a request. */
function scenarioOf(file: string, duration: string): Scenario {
  const server = `require('http').createServer((_, answer) => { require('fs').appendFileSync(process.argv[1], process.pid + ' '); answer.end(); }).listen(process.env.PORT, '127.0.0.1')`;
  return {
    name: 'served',
    description: 'x',
    operationTimeout: '1m',
    system: processes({ api: { command: [process.execPath, '-e', server, file] } }),
    loads: {
      a: {
        executor: 'constant-arrival-rate',
        rate: 20,
        duration,
        preAllocatedVUs: 50,
        gracefulStop: '1m',
        workload: { kind: 'http', url: '/' },
      },
    },
  };
}

const pidIn = (file: string) =>
  vi.waitFor(() => Number(known(/^\d+ /.exec(readFileSync(file, 'utf8'))?.[0], 'a process id')), 60_000);
const isRunning = (pid: number) => existsSync(`/proc/${pid}`) && !/\) Z /.test(readFileSync(`/proc/${pid}/stat`, 'utf8'));

test('a signal ends the load, keeps what was measured, and stops the system', async () => {
  const [file, controller] = [join(results, 'aborted'), new AbortController()];
  const running = run(scenarioOf(file, '10m'), { results, seed: 7, signal: controller.signal });
  const pid = await pidIn(file);
  controller.abort();
  const result = await running;
  expect(result).toMatchObject({ passed: false, exitCode: 105, scenario: { status: 'interrupted', seed: 7 } });
  expect(result.scenario.totals.started).toBeGreaterThan(0);
  expect(isRunning(pid)).toBe(false);
  expect(existsSync(join(result.folder, 'report.html'))).toBe(true);
});

test('a signal before anything runs rejects with its reason', async () => {
  const controller = new AbortController();
  const running = run(scenarioOf(join(results, 'early'), '10m'), { results, signal: controller.signal });
  controller.abort(new Error('no time'));
  await expect(running).rejects.toThrow('no time');
});

test('a script prints nothing and ends, although its scenario prints and leaves a timer', async () => {
  const [module, summary] = [join(results, 'noisy.mjs'), join(results, 'summary')];
  const scenario = JSON.stringify(scenarioOf(join(results, 'script'), '10m'));
  writeFileSync(
    module,
    `console.log('noise', process.env.WORD); globalThis['setInterval'](() => {}, 1000); export default ${scenario};`,
  );
  const script = `import { run } from ${JSON.stringify(RUN_MODULE)};
    const { output, scenario } = await run(${JSON.stringify(module)}, { duration: '500ms', env: { WORD: 'here' } });
    process.stdout.write(output.split('\\n')[0] + ' ' + scenario.totals.ok);`;
  const options = { cwd: results, env: { ...process.env, GITHUB_STEP_SUMMARY: summary } };
  expect(await promisify(execFile)(process.execPath, ['--input-type=module', '-e', script], options)).toEqual({
    stdout: 'noise here 10',
    stderr: '',
  });
  expect(existsSync(summary)).toBe(false);
});

test('the system stops when the caller is killed', async () => {
  const file = join(results, 'killed');
  const script = `import { run } from ${JSON.stringify(RUN_MODULE)};
    await run(${JSON.stringify(scenarioOf(file, '10m'))});`;
  const caller = execFile(process.execPath, ['--input-type=module', '-e', script], {
    cwd: results,
    env: { ...process.env, TMPDIR: results },
  });
  const pid = await pidIn(file).finally(() => caller.kill('SIGKILL'));
  await vi.waitFor(() => expect(isRunning(pid)).toBe(false), 60_000);
});

test('what cannot run rejects with the cause', async () => {
  const scenario = { ...scenarioOf('', '1s'), system: external({ httpEndpoints: ['127.0.0.1:1'] }) };
  const wrong = run({ ...scenario, thresholds: { respons_time: ['p(99)<1'] } }, { results });
  await expect(wrong).rejects.toMatchObject({ exitCode: 104, message: expect.stringContaining("did you mean 'response_time'") });
  const inline = run({
    ...scenario,
    loads: { a: { executor: 'constant-vus', vus: 1, duration: '1s', workload: { kind: 'http', url: '/', check: () => true } } },
  });
  await expect(inline).rejects.toThrow(RunError);
  await expect(inline).rejects.toThrow(/^scenario\.loads\.a\.workload\.check is not plain data.*save the scenario as a file/);
});
