// What is left of a run that is killed, blocked, or has no room for its result.

import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { EXIT } from '../../../src/runtime/exit-code.ts';
import { readRun } from '../../../src/harness/result/storage/files.ts';
import { sleep, systemClock } from '../../../src/runtime/clock.ts';
import { scenarioFolder } from '../../../src/cli/testing/scenario-folder.ts';
import { windtunnel } from '../../../src/cli/testing/windtunnel.ts';

const PATIENCE = { timeout: 60_000, interval: 100 };
const folder = scenarioFolder('unfinished');

/** @param more further options of the scenario, as text */
function startRun(run: string, duration: string, more = '') {
  const file = folder.writeOwn(`system: { kind: 'external' }, warmup: '0s', ${more} loads: { calls: {
    executor: 'constant-vus', vus: 1, duration: '${duration}', workload: { kind: 'function', run: ${run} } } }`);
  const results = join(folder.path, 'results');
  return { results, running: folder.start(['run', file, '--results', results]) };
}

const PAUSE = `({ pause }) => pause('20ms')`;

test('a killed run leaves what it had measured, marked as unfinished', async () => {
  const { results, running } = startRun(PAUSE, '10m');
  const saved = () => folder.resultOf(results);
  const first = await vi.waitFor(saved, PATIENCE);
  const okAtFirst = first.scenarios[0]?.totals.ok ?? 0;
  await vi.waitFor(async () => expect((await saved()).scenarios[0]?.totals.ok).toBeGreaterThan(okAtFirst), PATIENCE);
  running.child.kill('SIGKILL');
  await running.ended;

  const run = await saved();
  expect(run).toMatchObject({ unfinished: true, status: 'interrupted', exit: { code: EXIT.interrupted } });
  expect(run.scenarios[0]?.verdicts).toMatchObject({ fast: 'unchecked', correct: 'unchecked' });
  expect(run.scenarios[0]?.statistics).not.toEqual([]);
  expect((await windtunnel('report', join(results, run.id))).out).toContain('UNFINISHED');
});

test('a second Ctrl-C ends a run whose function is blocked in a system call, and keeps its result', async () => {
  const pidFile = join(folder.path, 'pid');
  const { results, running } = startRun(
    `async () => process.getBuiltinModule('node:child_process').execFileSync('sh', ['-c', 'echo $$ > ${pidFile}; exec sleep 600'], { stdio: 'ignore' })`,
    '10m',
  );
  const pid = await vi.waitFor(() => Number(/^\d+\n/.exec(readFileSync(pidFile, 'utf8'))?.[0] ?? expect.unreachable()), PATIENCE);
  onTestFinished(() => void process.kill(pid, 'SIGKILL'));
  running.child.kill('SIGINT');
  await running.printed(/press Ctrl-C again/);
  // Signals within half a second count as one.
  await sleep(systemClock, 600);
  running.child.kill('SIGINT');

  expect(await running.ended).toEqual({ code: EXIT.interrupted, signal: null });
  expect(await folder.resultOf(results)).toMatchObject({ unfinished: true, scenarios: [{ name: folder.scenario }] });
});

test('a result that cannot be written is printed all the same, and saved elsewhere', async () => {
  // A file cannot replace a folder. `setup` makes the folder, because it runs before the first save.
  const setup = `setup: () => {
    const [fs, results] = [process.getBuiltinModule('node:fs'), '${join(folder.path, 'results')}'];
    fs.mkdirSync(results + '/' + fs.readdirSync(results)[0] + '/run.json');
  },`;
  const { results, running } = startRun(PAUSE, '1s', setup);

  expect((await running.ended).code, running.out() + running.err()).toBe(EXIT.error);
  expect(running.out() + running.err()).toMatch(/exit code (is )?1\b/);
  expect(running.out()).toMatch(/count +\w+\/s/);
  expect(running.err()).toContain('run.json was not written');
  const copy = /the result is in (.*)/.exec(running.err())?.[1] ?? '';
  const run = await readRun(copy);
  expect(run).toMatchObject({ status: 'complete', scenarios: [{ status: 'complete' }] });
  expect(run.unfinished).toBeUndefined();
  const path = join(results, readdirSync(results)[0] ?? expect.unreachable(), 'run.json');
  expect(existsSync(`${path}.tmp-${running.child.pid}`)).toBe(false);
});
