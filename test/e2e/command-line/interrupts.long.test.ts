// One SIGTERM ends each step of each command with exit code 105, although the step's program ignores that signal.

import { execFileSync } from 'node:child_process';
import { existsSync, globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { scenarioFolder } from '../../../src/cli/testing/scenario-folder.ts';
import type { Running } from '../../../src/cli/testing/windtunnel.ts';
import { processesNaming } from '../../../src/harness/systems/testing/processes.ts';
import { EXIT } from '../../../src/runtime/exit-code.ts';
import { listen } from '../../../src/runtime/listen.ts';
import { nightly } from '../../../src/runtime/testing/nightly.ts';

const folder = scenarioFolder('interrupts');
const PATIENCE = { timeout: 100_000, interval: 50 };

const SERVER = "require('node:http').createServer((_, response) => response.end('[]')).listen(process.env.PORT, '127.0.0.1');";

const STAY_ALIVE = "process.getBuiltinModule('node:net').createServer().listen(0, '127.0.0.1')";

/** Starts a child, which notes that it runs, and that it got SIGTERM. Only the child survives that signal. */
const STUBBORN = `
  const { writeFileSync } = require('node:fs');
  ${STAY_ALIVE};
  if (process.argv[2] !== 'child') require('node:child_process').spawn(process.execPath, [__filename, 'child'], { stdio: 'ignore' });
  else {
    process.on('SIGTERM', () => writeFileSync(__dirname + '/signalled', ''));
    writeFileSync(__dirname + '/started', '');
  }`;

const project = (): string => join(folder.path, 'project');
const stubborn = (): string => join(folder.path, 'stubborn.cjs');
/** The command of the stubborn program, as code. */
const command = (): string => JSON.stringify([process.execPath, stubborn()]);
const children = "process.getBuiltinModule('node:child_process')";
/** Code that starts the stubborn program, and waits forever. */
const hang = (): string => `new Promise(() => ${children}.spawn(process.execPath, ['${stubborn()}'], { stdio: 'ignore' }))`;
/** Code that blocks its thread until the stubborn program has ended. */
const block = (): string => `${children}.spawnSync(process.execPath, ['${stubborn()}'], { stdio: 'ignore' })`;

function write(name: string, text: string): string {
  mkdirSync(join(project(), 'bench'), { recursive: true });
  writeFileSync(join(project(), name), text);
  return `./${name}`;
}

interface ScenarioCode {
  readonly top?: string;
  readonly service?: string;
  readonly flow?: string;
  readonly hooks?: string;
}

/** All of the scenario's own time limits are longer than the test's. */
function scenario({ top = '', service = '', flow = "http.get('/')", hooks = '' }: ScenarioCode): string {
  write('server.cjs', SERVER);
  return write(
    'shop.scenario.mjs',
    `${top}
    export default {
      name: '${folder.scenario}', description: 'A step hangs.', warmup: '0s', operationTimeout: '10m', ${hooks}
      ${hooks && "setupTimeout: '10m',"}
      system: { kind: 'processes', services: { api: { command: [process.execPath, 'server.cjs'], readyWithin: '10m', ${service} } } },
      loads: { main: { executor: 'constant-vus', vus: 1, duration: '3s', gracefulStop: '10m', workload: { kind: 'function', run: ({ http }) => ${flow} } } },
    };`,
  );
}

function suite(): void {
  write('bench/work.ts', `export default { name: 'work', prepare: () => ${hang()} };`);
}

function commit(): void {
  for (const args of ['init -q', 'add .', '-c user.name=test -c user.email=test@example.com commit -q --no-gpg-sign -m base'])
    execFileSync('git', args.split(' '), { cwd: project() });
}

function start(args: readonly string[]): Running {
  mkdirSync(project(), { recursive: true });
  writeFileSync(stubborn(), STUBBORN);
  const path = stubborn();
  onTestFinished(() => {
    for (const pid of processesNaming(path)) process.kill(pid, 'SIGKILL');
  });
  return folder.start(args, { cwd: project() });
}

async function signalWhenStarted(running: Running): Promise<void> {
  const hasStarted = (): boolean => existsSync(join(folder.path, 'started'));
  await expect.poll(() => hasStarted() || running.child.exitCode !== null, PATIENCE).toBe(true);
  expect(hasStarted(), running.out() + running.err()).toBe(true);
  running.child.kill('SIGTERM');
}

interface Step {
  readonly args: () => string[];
  /** The file that must say that the command was interrupted. */
  readonly result?: string;
}

const STEPS = {
  "a scenario's top-level code": { args: () => ['run', scenario({ top: `await ${hang()};` })] },
  "a service's prepare": { args: () => ['run', scenario({ service: `prepare: () => ${command()}` })], result: 'run.json' },
  "a service's setup": { args: () => ['run', scenario({ service: `setup: () => ${command()}` })], result: 'run.json' },
  setup: { args: () => ['run', scenario({ hooks: `setup: () => ${hang()},` })], result: 'run.json' },
  'a setup that blocks its thread': { args: () => ['run', scenario({ hooks: `setup: () => ${block()},` })], result: 'run.json' },
  'an iteration': { args: () => ['run', scenario({ flow: hang() })], result: 'run.json' },
  verify: { args: () => ['run', scenario({ hooks: `verify: () => ${hang()},` })], result: 'run.json' },
  teardown: { args: () => ['run', scenario({ hooks: `teardown: () => ${hang()},` })], result: 'run.json' },
  'setup with --once': { args: () => ['run', scenario({ hooks: `setup: () => ${hang()},` }), '--once'] },
  'an iteration with --once': { args: () => ['run', scenario({ flow: hang() }), '--once'] },
  'setup in a hunt': { args: () => ['hunt', scenario({ hooks: `setup: () => ${hang()},` })], result: 'hunt.json' },
  'setup in resilience': {
    args: () => ['resilience', scenario({ hooks: `setup: () => ${hang()},` })],
    result: 'resilience.json',
  },
  'a suite of micro': { args: () => (suite(), ['micro']), result: 'run.json' },
  'a suite of bench': { args: () => (suite(), ['bench']), result: 'run.json' },
  'a suite of the gate': {
    args: () => (suite(), commit(), ['gate', '--base=HEAD', '--all', '--allow-outside', folder.path]),
    result: 'gate.json',
  },
} satisfies Record<string, Step>;

const USUAL: readonly string[] = ['setup', 'a suite of the gate'];
const names = Object.keys(STEPS) as (keyof typeof STEPS)[];

test.for(names.flatMap((name) => (USUAL.includes(name) ? [name] : nightly(name))))(
  'SIGTERM during %s stops its programs, and ends the command',
  async (name) => {
    const { args, result }: Step = STEPS[name];
    const running = start(args());
    await signalWhenStarted(running);
    expect(await running.ended, running.out() + running.err()).toEqual({ code: EXIT.interrupted, signal: null });
    expect(existsSync(join(folder.path, 'signalled')), 'SIGTERM came before the kill').toBe(true);
    await expect.poll(() => processesNaming(stubborn()), { timeout: 20_000 }).toEqual([]);
    if (result === undefined) return;
    const saved = globSync(join(project(), 'results', '**', result)).map((path) => JSON.parse(readFileSync(path, 'utf8')));
    expect(saved).toMatchObject([{ status: 'interrupted' }]);
    expect(saved[0]).not.toHaveProperty('unfinished');
  },
);

test.for(['run', ...nightly('init')])('SIGTERM ends %s while it downloads its OpenAPI document', async (name) => {
  const asked = Promise.withResolvers<void>();
  await using server = createServer(() => asked.resolve());
  const url = `http://127.0.0.1:${await listen(server)}`;
  const running = start([name, url, '--openapi', `${url}/openapi.json`, '--step-timeout=1h']);
  await Promise.race([asked.promise, running.ended]);
  running.child.kill('SIGTERM');
  expect(await running.ended, running.err()).toEqual({ code: EXIT.interrupted, signal: null });
});

test('SIGTERM gives the exit code between two steps too, and stops what a module has left', { tags: 'nightly' }, async () => {
  const top = `void ${hang()}; while (!process.getBuiltinModule('node:fs').existsSync('${folder.path}/started'));`;
  // The scenario's options are read after its module has loaded, and before the run begins.
  const hooks = "get recovery() { globalThis.signalled ??= process.kill(process.pid, 'SIGTERM'); return '1s'; },";
  const running = start(['run', scenario({ top, hooks: `setup() {}, ${hooks}` })]);
  expect(await running.ended, running.err()).toEqual({ code: EXIT.interrupted, signal: null });
  await expect.poll(() => processesNaming(stubborn()), { timeout: 20_000 }).toEqual([]);
});

test.for([
  ['a scenario', () => scenario({ top: "process.getBuiltinModule('node:fs').writeSync(2, 'looping'); for (;;);" })],
  ['a script', () => write('load.js', "import 'k6'; console.log('looping'); for (;;); export default function () {}")],
] as const)('SIGTERM ends an endless loop at the top of %s', async ([, file]) => {
  const running = start(['run', file()]);
  await running.printed(/looping/);
  running.child.kill('SIGTERM');
  expect(await running.ended).toEqual({ code: null, signal: 'SIGTERM' });
});

test('--step-timeout limits the loading of a module, and the error names it', async () => {
  const running = start(['run', scenario({ top: `await new Promise(() => ${STAY_ALIVE});` }), '--step-timeout=50ms']);
  expect((await running.ended).code, running.err()).toBe(EXIT.configuration);
  expect(running.err()).toMatch(/shop\.scenario\.mjs: cannot be loaded: its top-level code has not ended .* --step-timeout/);
});
