// Runs a file with the project's vitest. This process becomes vitest's worker (see
// vitest-server.ts), so mocks, aliases, plugins and environments are those of vitest itself.

import { EventEmitter } from 'node:events';
import { createRequire } from 'node:module';
import type { Socket } from 'node:net';
import { pathToFileURL } from 'node:url';
import { garbageCollector } from '../../../../runtime/garbage-collector.ts';
import { type Hooks, offerTree } from './describe-tree.ts';
import { hookModules } from './module-hooks.ts';
import { type Declared, type Offer, offers } from './offers.ts';
import { type BenchOptions, startTask, type Task } from './tinybench.ts';
import { bindExports, REPORT_EXPORTS, reportExports } from './vitest-exports.ts';
import { entryOf, type Vitest } from './vitest-project.ts';
import { type FromServer, RUNNER, send, type Wanted } from './vitest-protocol.ts';
import { askVitest } from './vitest-servers.ts';

/** Ids of the tests that have reached a benchmark. */
const measuring = new Set<string | undefined>();

/**
 * Runs a file, and resolves when all its benchmarks have been handed over for measuring.
 * @throws Error with vitest's message
 */
export async function runWithVitest(wanted: Wanted, file: string): Promise<void> {
  Object.assign(globalThis, { [Symbol.for(RUNNER)]: () => makeRunner(wanted.vitest) });
  Reflect.set(globalThis, Symbol.for(REPORT_EXPORTS), reportExports);
  const { visit } = offers;
  offers.visit = async (key, offer) => visit?.(key, withBoundExports(offer));
  const inbox = new EventEmitter();
  let loaded = Promise.resolve();
  const answer = await askVitest(wanted, { do: 'run', file }, (message, socket) => {
    if (message.is === 'fork') return (loaded = becomeWorker(wanted, message, inbox, socket));
    return loaded.then(() => void (message.is === 'relay' && inbox.emit('message', message.message)));
  });
  if (answer.is !== 'ended') return;
  for (const note of answer.notes) offers.notes.add(note);
  for (const { test, message, isAssertion } of answer.failures) {
    // Tests only get the result of a single call here, so their assertions on times are meaningless.
    if (isAssertion && measuring.has(test))
      offers.notes.add(
        `a test stopped at an assertion after its benchmark, because Windtunnel gives the test the result of only one call: ${message.split('\n')[0]}`,
      );
    else if (!message.startsWith('No test ')) throw new Error(message);
  }
}

/** Binds the exports after the benchmark's hooks, which may put spies on them. */
function withBoundExports(offer: Offer): Offer {
  return {
    ...offer,
    async start() {
      const { benchmark, stop } = await offer.start();
      const restore = bindExports();
      return { benchmark, stop: () => (restore(), stop()) };
    },
  };
}

/** vitest's entry point for the workers of a custom pool. */
interface WorkerModule {
  readonly init: (worker: object) => void;
  readonly runBaseTests: (method: 'run' | 'collect', ...rest: unknown[]) => Promise<void>;
  readonly setupEnvironment?: unknown;
}

/** Loads vitest's worker in this process, and connects it to the vitest server. */
async function becomeWorker(wanted: Wanted, fork: Extract<FromServer, { is: 'fork' }>, inbox: EventEmitter, socket: Socket) {
  const { vitest, project, forbidden, root } = wanted;
  process.chdir(root);
  Object.assign(process.env, fork.env);
  const conditions = await applyFlags(fork.flags, root);
  hookModules({ root: project, forbidden, conditions, isWorker: true, vitest: vitest.major >= 5 ? vitest.folder : undefined });
  const post = (message: unknown) => (send(socket, { do: 'relay', message }), true);
  if (fork.entry === undefined) {
    const { init, runBaseTests, setupEnvironment } = (await import(entryOf(vitest, './worker'))) as WorkerModule;
    return init({
      post,
      on: (listener: () => void) => inbox.on('message', listener),
      off: (listener: () => void) => inbox.off('message', listener),
      runTests: (...rest: unknown[]) => runBaseTests('run', ...rest),
      collectTests: (...rest: unknown[]) => runBaseTests('collect', ...rest),
      setup: setupEnvironment,
    });
  }
  // Up to version 3, the worker uses the IPC channel of its process.
  process.send = post;
  for (const method of ['on', 'off', 'removeAllListeners'] as const) {
    const real = process[method].bind(process) as (...args: unknown[]) => unknown;
    const diverted = inbox[method].bind(inbox) as (...args: unknown[]) => unknown;
    Object.assign(process, {
      [method]: (...args: unknown[]) => ((args[0] === 'message' ? diverted : real)(...args), process),
    });
  }
  await import(pathToFileURL(fork.entry).href);
}

/** Node flags that do not affect what a benchmark does. */
const HARMLESS = /^--(experimental-(import-meta-resolve|vm-modules)|no-warnings|disable-warning=.*|enable-source-maps)$/;

/** Applies the flags that vitest would start Node with. Returns the conditions among them. */
async function applyFlags(flags: readonly string[], root: string): Promise<string[]> {
  const require = createRequire(`${root}/`);
  const left = flags.flatMap((flag) => /^(--(?:conditions|require|import))=(.*)$/.exec(flag)?.slice(1) ?? [flag]);
  const given = `${process.env['NODE_OPTIONS']}`.split(/\s+/);
  const conditions: string[] = [];
  for (let flag = left.shift(); flag !== undefined; flag = left.shift()) {
    if (flag === '--conditions' || flag === '-C') conditions.push(left.shift() ?? '');
    else if (flag === '--require' || flag === '-r') require(left.shift() ?? '');
    else if (flag === '--import') await import(urlOf(left.shift() ?? '', require));
    else if (/^--expose[-_]gc$/.test(flag)) Object.assign(globalThis, { gc: garbageCollector() });
    else if (!HARMLESS.test(flag) && !given.includes(flag))
      throw new Error(`${flag} in vitest's execArgv is not supported: put it into NODE_OPTIONS too`);
  }
  return conditions;
}

function urlOf(specifier: string, require: NodeJS.Require): string {
  return /^(file|data):/.test(specifier) ? specifier : pathToFileURL(require.resolve(specifier)).href;
}

interface Test extends Declared {
  readonly id: string;
  readonly file: Declared;
  readonly suite?: Test;
  readonly filepath?: string;
}

/** The file of the running test of vitest 5, the `describe` blocks around the test, and the test. */
export function tasksOfCurrentTest(): Declared[] {
  const test = (globalThis as { __vitest_worker__?: { current?: Test } }).__vitest_worker__?.current;
  measuring.add(test?.id);
  const withParents = (task: Test | undefined): Declared[] =>
    task === undefined || task.filepath !== undefined ? [] : [...withParents(task.suite), task];
  return test === undefined ? [] : [test.file, ...withParents(test)];
}

interface RunnerOfBenchmarks {
  importTinybench(): Promise<{
    Bench: new (options: BenchOptions) => BenchOptions;
    Task: new (bench: BenchOptions, name: string, operation: () => unknown) => Task;
  }>;
  importFile(file: string, source: string): Promise<unknown>;
}

interface SuiteModule {
  getBenchFn(task: Declared): (() => unknown) | undefined;
  getBenchOptions(task: Declared): BenchOptions;
  getHooks(suite: Declared): Hooks | undefined;
  getCurrentSuite(): { on: (name: string, ...hooks: unknown[]) => void };
}

/**
 * Subclasses the benchmark runner of vitest up to version 4, so that it hands benchmarks to Windtunnel instead of measuring them.
 */
async function makeRunner(vitest: Vitest): Promise<unknown> {
  const { warn } = console;
  // Silence a warning: vitest 4.1 deprecates both entry points, but offers no other way to get `getBenchFn`.
  Object.assign(console, { warn() {} });
  const { NodeBenchmarkRunner } = (await import(entryOf(vitest, './runners'))) as {
    NodeBenchmarkRunner: new () => RunnerOfBenchmarks;
  };
  const declared = (await import(entryOf(vitest, './suite'))) as SuiteModule;
  Object.assign(console, { warn });
  if (!('getBenchFn' in declared && 'getHooks' in declared)) throw new Error('this vitest is too old: install 1.6 or newer');
  return class extends NodeBenchmarkRunner {
    /** Drops the hooks that set-up files put around each test. vitest does not run these hooks for benchmarks. */
    override async importFile(file: string, source: string): Promise<unknown> {
      if (source !== 'setup') return super.importFile(file, source);
      const suite = declared.getCurrentSuite();
      const { on } = suite;
      suite.on = (name, ...hooks) => (name.endsWith('Each') ? undefined : on(name, ...hooks));
      try {
        return await super.importFile(file, source);
      } finally {
        suite.on = on;
      }
    }

    async runSuite(file: Declared): Promise<void> {
      const { Bench, Task } = await this.importTinybench();
      const starterOf = (task: Declared) => {
        const operation = declared.getBenchFn(task);
        if (operation === undefined) return undefined;
        const bench = new Bench(declared.getBenchOptions(task));
        return () => startTask(bench, new Task(bench, task.name, operation), operation);
      };
      await offerTree({ hooksOf: (suite) => declared.getHooks(suite), starterOf }, file);
    }
  };
}
