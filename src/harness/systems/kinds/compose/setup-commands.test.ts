import { expect, onTestFinished, test, vi } from 'vitest';
import { sleep } from '../../../../runtime/clock.ts';
import { STEP_TIMEOUT } from '../../../../runtime/step-timeout.ts';
import { VirtualClock } from '../../../../runtime/virtual-clock.ts';
import { runCommand, runSetupCommands } from './setup-commands.ts';

/** @param exitCodes those of the first executions. Later ones succeed. */
function setUp(commands: readonly string[], { isUnready = false, exitCodes = [0] } = {}) {
  const [clock, start, executed] = [new VirtualClock(), Promise.withResolvers<void>(), [] as (readonly string[])[]];
  const steps: string[] = [];
  const member = {
    listensUnready: async () => isUnready,
    execute: async (args: readonly string[]) => ({
      exitCode: exitCodes[executed.push(args) - 1] ?? 0,
      output: 'no such table\n',
    }),
  };
  const outcome = runSetupCommands(
    commands.map((command) => ({ service: 'api', command })),
    {
      memberOf: () => member,
      started: start.promise,
      clock,
      signal: new AbortController().signal,
      onStep: (step) => steps.push(step),
    },
  ).then(() => 'done', String);
  return { wait: () => clock.advanceAsync(20_000), start, executed, outcome, steps };
}

test('commands run in order after the start, and get a shell only if they need one', async () => {
  const { wait, start, executed, outcome } = setUp(['./migrate --to=head', 'A=1 seed']);
  await wait();
  expect(executed).toEqual([]);
  start.resolve();
  await wait();
  expect([await outcome, ...executed]).toEqual(['done', ['./migrate', '--to=head'], ['sh', '-c', 'A=1 seed']]);
});

test('a command that fails is reported with its output, and stops the others', async () => {
  const { wait, start, executed, outcome } = setUp(['migrate', 'seed'], { exitCodes: [3] });
  start.resolve();
  await wait();
  expect(await outcome).toMatch(/'migrate' in api failed with exit code 3:\s+no such table/);
  expect(executed).toHaveLength(1);
});

test('a member that listens but stays unhealthy gets its command, until that succeeds', async () => {
  const { wait, executed, outcome } = setUp(['migrate'], { isUnready: true, exitCodes: [1] });
  await wait();
  expect([executed.length, await outcome]).toEqual([2, 'done']);
});

test('the progress counts the commands, and leaves out their text, which may have a password', async () => {
  const { wait, start, steps } = setUp(['migrate', 'seed']);
  start.resolve();
  await wait();
  expect(steps).toEqual(['running set-up command 1 of 2 in api', 'running set-up command 2 of 2 in api']);
});

test('after an early command, the progress returns to the wait', async () => {
  const { wait, steps } = setUp(['migrate'], { isUnready: true });
  await wait();
  expect(steps).toEqual(['running the set-up command in api', 'waiting for the services to be ready']);
});

/** Runs a command that needs an hour, and that exits with 0 when it is stopped. */
function runSlowCommand(signal: AbortSignal) {
  const clock = new VirtualClock();
  const member = {
    listensUnready: async () => false,
    async execute(_: readonly string[], stopping: AbortSignal) {
      await sleep(clock, 3_600_000, stopping).catch(() => {});
      return { exitCode: 0, output: '' };
    },
  };
  const running = runCommand({ service: 'api', command: 'seed' }, { memberOf: () => member, clock, signal });
  return { clock, outcome: running.then(() => 'done', String) };
}

test.each([
  ['', /the set-up command 'seed' in api has not ended after 10m.* --step-timeout/],
  ['2h', /^done$/],
])("a slow command has the step timeout '%s'", async (timeout, expected) => {
  vi.stubEnv(STEP_TIMEOUT, timeout);
  onTestFinished(() => void vi.unstubAllEnvs());
  const { clock, outcome } = runSlowCommand(new AbortController().signal);
  await clock.advanceAsync(3_600_000);
  expect(await outcome).toMatch(expected);
});

test('an interrupted command has not succeeded, although it exits with 0', async () => {
  const interruption = new AbortController();
  const { outcome } = runSlowCommand(interruption.signal);
  interruption.abort(new Error('interrupted'));
  expect(await outcome).toBe('Error: interrupted');
});
