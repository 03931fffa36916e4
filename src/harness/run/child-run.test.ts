import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test, vi } from 'vitest';
import type { Clock } from '../../runtime/clock.ts';
import { isRunning } from '../../runtime/process-identity.ts';
import { startProgram } from '../../runtime/program.ts';
import { type ChildRunOptions, startChildRun } from './child-run.ts';

const folder = mkdtempSync(join(tmpdir(), 'windtunnel-child-test-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const WAIT_MS = 60_000;
const QUIET = { stdout: 'capture', stderr: 'capture' } as const;
/** The open port keeps the event loop alive, as the timers of a real run do. */
const UNTIL_INTERRUPTED = `new MessageChannel().port1.on('message', () => {});
  await new Promise((resolve) => signal.addEventListener('abort', resolve));`;
let modules = 0;

/** Returns the command that runs this source as a module. */
function commandFor(source: string): string[] {
  const file = join(folder, `${++modules}.mjs`);
  writeFileSync(file, source);
  return [process.execPath, file];
}

function serving(work: string): string[] {
  return commandFor(`import { writeFileSync } from 'node:fs';
    import { listenForInterruption, serveOrder } from ${JSON.stringify(join(import.meta.dirname, 'serve-order.ts'))};
    await serveOrder(async (order) => { const signal = listenForInterruption(); ${work} });`);
}

/** Resolves when the child has sent its first message. */
async function startAndWait(options: Omit<ChildRunOptions<unknown>, 'stdout' | 'stderr'>) {
  const ready = Promise.withResolvers<unknown>();
  const run = startChildRun({ ...QUIET, ...options, onMessage: ready.resolve });
  await ready.promise;
  return run;
}

test('the child gets its order and environment, and its result and output come back', async () => {
  const command = serving(`console.log('out'); console.error('err');
    return { at: order.at, word: process.env.WORD, folder: process.argv.at(-1) };`);
  const options = { command, order: { at: new Date(5) }, env: { WORD: 'here' }, stdout: 'ignore', stderr: 'capture' } as const;
  const { result, output, timedOut } = await startChildRun<{ folder: string }>(options).outcome;
  expect(result).toMatchObject({ at: new Date(5), word: 'here' });
  expect([output, timedOut]).toEqual(['err\n', false]);
  expect(existsSync(result?.folder ?? '/')).toBe(false);
});

test.each([
  ['throws', "throw new Error('no such system');", 'no such system'],
  ['exits', "console.error('out of memory'); process.exit(3);", 'the run left no result (exit code 3): out of memory'],
  ['is killed', "process.kill(process.pid, 'SIGKILL');", 'the run left no result (SIGKILL)'],
])('the outcome says why a child that %s has no result', async (_, work, problem) => {
  expect(await startChildRun({ ...QUIET, command: serving(work), order: {} }).outcome).toMatchObject({ problem });
});

test('a missing program and an unreadable result are problems too', async () => {
  const missing = await startChildRun({ ...QUIET, command: [join(folder, 'missing')], order: {} }).outcome;
  expect(missing.problem).toContain('could not be started');
  const readResult = () => Promise.reject(new Error('run.json is damaged'));
  const unreadable = await startChildRun({ ...QUIET, command: commandFor(''), readResult }).outcome;
  expect(unreadable.problem).toBe('the run left no result (exit code 0): run.json is damaged');
});

test('the order and the result survive when the child replaces its process', async () => {
  const [node, file] = serving('return order;');
  const command = commandFor(
    `process.execve(process.execPath, [...${JSON.stringify([node, file])}, process.argv.at(-1)], process.env);`,
  );
  expect((await startChildRun({ ...QUIET, command, order: { seed: 7 } }).outcome).result).toEqual({ seed: 7 });
});

test('an interrupted child still returns its result', async () => {
  const controller = new AbortController();
  const command = serving(`process.send('ready'); ${UNTIL_INTERRUPTED} return { status: 'interrupted' };`);
  const run = await startAndWait({ command, order: {}, signal: controller.signal });
  controller.abort();
  expect(await run.outcome).toMatchObject({ result: { status: 'interrupted' }, timedOut: false });
});

test('a child that hangs is interrupted, and then killed', async () => {
  const timers: (() => void)[] = [];
  const clock = { schedule: (_: number, callback: () => void) => (timers.push(callback), () => {}) } as unknown as Clock;
  const marker = join(folder, 'hung');
  const command = serving(
    `process.send('ready'); ${UNTIL_INTERRUPTED} writeFileSync(order.marker, ''); await new Promise(() => {});`,
  );
  const run = await startAndWait({ command, order: { marker }, timeout: { clock, afterMs: 1_000 } });
  timers[0]?.();
  await vi.waitUntil(() => existsSync(marker), WAIT_MS);
  timers[1]?.();
  expect(await run.outcome).toMatchObject({ timedOut: true, problem: 'the run left no result (SIGKILL)' });
});

test.each([
  ['exits', 'process.exit(0)', true, false],
  ['exits without killOnExit', 'process.exit(0)', false, true],
  ['is killed', "process.kill(process.pid, 'SIGKILL')", true, true],
])('a child whose parent %s ends, and leaves no folder', async (_, ending, killOnExit, isInterrupted) => {
  const [facts, marker] = [join(folder, `facts-${modules}`), join(folder, `marker-${modules}`)];
  const command = serving(`writeFileSync(order.facts, JSON.stringify([process.pid, process.argv.at(-1)]));
    process.send('ready'); ${UNTIL_INTERRUPTED} writeFileSync(order.marker, ''); return {};`);
  const options = JSON.stringify({ ...QUIET, command, order: { facts, marker }, killOnExit });
  const parent = commandFor(`import { startChildRun } from ${JSON.stringify(join(import.meta.dirname, 'child-run.ts'))};
    startChildRun({ ...${options}, onMessage: () => ${ending} });`);
  await startProgram(parent).ended;
  const [pid, temporary] = JSON.parse(readFileSync(facts, 'utf8')) as [number, string];
  await vi.waitUntil(() => !isRunning(pid, 0), WAIT_MS);
  expect([existsSync(marker), existsSync(temporary)]).toEqual([isInterrupted, false]);
});
