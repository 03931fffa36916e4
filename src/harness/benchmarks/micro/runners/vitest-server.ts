// Runs the project's vitest, with its configuration, plugins and global set-up. When vitest needs a worker for a file, the client
// becomes that worker. The benchmark thus runs in the process that Windtunnel pins, times and counts, and Vite's work stays
// outside it.
//
// Started by vitest-servers.ts, in vitest's root, with `Wanted` and the path of its socket as arguments.

import childProcess, { type ForkOptions } from 'node:child_process';
import { EventEmitter } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { createServer, type Socket } from 'node:net';
import { isAbsolute, join } from 'node:path';
import { stripVTControlCharacters } from 'node:util';
import { known } from '../../../../runtime/assert.ts';
import { systemClock } from '../../../../runtime/clock.ts';
import { errorMessage } from '../../../../runtime/error-message.ts';
import { peek } from '../../../../runtime/peek.ts';
import { makeTemporaryFolder } from '../../../../runtime/temporary-folder.ts';
import { discardFolderSync } from '../../../../runtime/clean-up.ts';
import { isOfCheckout } from './foreign-modules.ts';
import { exportsPlugin } from './vitest-exports-plugin.ts';
import { entryOf } from './vitest-project.ts';
import { type Failure, type FromServer, receive, RUNNER, send, type ToServer, type Wanted } from './vitest-protocol.ts';

/** The parts of vitest's interface that we use. Optional ones depend on its version. */
interface Instance {
  readonly config: Configuration;
  readonly projects: readonly Project[];
  readonly state: { getFiles(files: string[]): Task[]; getUnhandledErrors(): Thrown[] };
  globTestSpecifications?(): Promise<Specification[]>;
  runTestSpecifications?(specifications: Specification[], isAll: boolean): Promise<unknown>;
  /** Only for vitest 1 and 2, which lack the two public methods above. */
  globTestFiles(): Promise<Specification[]>;
  runFiles(specifications: Specification[], isAll: boolean): Promise<unknown>;
  close(): Promise<void>;
}

interface Configuration {
  readonly name?: string;
  readonly runner?: string;
  readonly browser?: { readonly enabled?: boolean };
  readonly benchmark?: { readonly provider?: string };
  readonly poolOptions?: Readonly<Record<string, { readonly execArgv?: readonly string[] } | undefined>>;
  readonly pool?: string;
}

interface Project {
  readonly config: Configuration;
  readonly benchmark?: object;
  readonly vite?: ViteServer;
  createSpecification?(file: string): Specification;
  createSpec?(file: string, pool: string): Specification;
}

interface ViteServer {
  readonly config: { readonly plugins: { readonly name: string }[] };
  readonly environments?: Readonly<Record<string, ViteServer['config']>>;
}

/** vitest's description of a file to run. Up to vitest 3, it is the pair [project, file]. */
type Specification = { readonly project?: Project; readonly moduleId?: string; readonly 0?: Project; readonly 1?: string };

interface Thrown {
  readonly name?: string;
  readonly message?: string;
  readonly cause?: Thrown;
}

interface Task {
  readonly id: string;
  readonly tasks?: readonly Task[];
  readonly result?: { readonly errors?: readonly Thrown[] };
}

/** Time for the project's global teardown. */
const CLOSE_LIMIT_MS = 10_000;

const TINYPOOL_WORKER = /[/\\]entry[/\\]process\.js$/;

const wanted = JSON.parse(known(process.argv[2], 'what is wanted is the first argument')) as Wanted;
const socketPath = known(process.argv[3], 'the path of the socket is the second argument');
const folder = makeTemporaryFolder('vitest');
const exit = process.exit.bind(process);
process.on('exit', () => discardFolderSync(folder));

/** A client in the role of vitest's worker. */
class Worker extends EventEmitter {
  readonly name = POOL.name;
  readonly #client: Socket;
  readonly #isJson: boolean;

  constructor(client: Socket, isJson: boolean) {
    super();
    this.#client = client;
    this.#isJson = isJson;
  }

  send(message: unknown): boolean {
    // vitest stops a worker after the file's run, when its client has left. Without a reply, closing would wait for a timeout.
    if (peek(message, '__vitest_worker_request__') === true && peek(message, 'type') === 'stop') {
      systemClock.scheduleImmediate(() => this.emit('message', { type: 'stopped', __vitest_worker_response__: true }));
      return true;
    }
    const sent: unknown = this.#isJson && !Buffer.isBuffer(message) ? JSON.parse(JSON.stringify(message)) : message;
    send(this.#client, { is: 'relay', message: sent });
    return true;
  }

  // vitest's interface `PoolWorker`.
  async start(): Promise<void> {}
  async stop(): Promise<void> {}
  deserialize(message: unknown): unknown {
    return message;
  }

  // The parts of a child process that vitest uses up to version 3.
  exitCode: number | null = null;
  readonly connected = true;
  ref(): void {}
  unref(): void {}
  kill(): boolean {
    this.exitCode = 0;
    systemClock.scheduleImmediate(() => this.emit('exit', 0, null));
    return true;
  }
}

/** The client whose file is running, and its worker once vitest has asked for one. */
let running: { readonly client: Socket; worker?: Worker } | undefined;

/** @param entry the program that vitest up to version 3 would fork */
function makeWorker({ execArgv = [], env, serialization = 'advanced' }: ForkOptions, entry?: string): Worker {
  if (running === undefined || running.worker !== undefined)
    throw new Error(
      "vitest requested a second worker for one file, which is not supported. Run the benchmarks with vitest's default pool options",
    );
  send(running.client, { is: 'fork', entry, flags: execArgv, env: { ...env } });
  return (running.worker = new Worker(running.client, serialization !== 'advanced'));
}

/** A custom pool, which is the public way to provide workers since vitest 4. */
const POOL = { name: 'windtunnel', createPoolWorker: (options: ForkOptions) => makeWorker(options) };

const hasCustomPools = wanted.vitest.major >= 4;

// Older versions have no such interface, and no longer change. They fork a worker through tinypool.
if (!hasCustomPools) {
  const { fork } = childProcess;
  childProcess.fork = ((entry: string, args: string[], options: ForkOptions) =>
    TINYPOOL_WORKER.test(entry)
      ? makeWorker({ serialization: 'json', ...options }, entry)
      : fork(entry, args, options)) as typeof fork;
  syncBuiltinESMExports();
}

async function start(): Promise<Instance> {
  const { vitest, root, configuration, isNamed } = wanted;
  Object.assign(process.env, { TEST: 'true', VITEST: 'true', NODE_ENV: process.env['NODE_ENV'] ?? 'test' });
  const { createVitest } = (await import(entryOf(vitest, './node'))) as {
    createVitest: (...args: unknown[]) => Promise<Instance>;
  };
  const options = {
    root,
    ...(isNamed && { config: configuration }),
    ...(configuration === undefined && root !== wanted.project && { config: false }),
    watch: false,
    run: true,
    // Disable the caches: they are in node_modules, which a measurement must leave as it is.
    cache: false,
    ...(vitest.major >= 5 ? { fsModuleCache: false } : { experimental: { fsModuleCache: false } }),
    coverage: { enabled: false },
    ...(vitest.major >= 5 ? { benchmarkOnly: true, reporters: [{}] } : { benchmark: { reporters: [{}] } }),
  };
  const plugins = [{ name: 'windtunnel', enforce: 'pre', load: refuseForbidden }, exportsPlugin];
  const instance = await createVitest(...(vitest.major >= 5 ? [] : ['benchmark']), options, { plugins });
  // Disable reporters: they could overwrite the project's saved results with meaningless results from single calls.
  Object.assign(instance, { reporters: [] });
  for (const { config } of [instance, ...instance.projects]) {
    const flags = config.poolOptions?.[config.pool ?? ''];
    // Set `minForks` to 0. Otherwise vitest up to version 3 forks the next worker before a client is there to act as that worker.
    const forks = { execArgv: flags?.execArgv ?? [], minForks: 0, maxForks: 1, isolate: true };
    // Disable the test timeout, because a file is paused for as long as its benchmark is measured.
    Object.assign(config, {
      ...(hasCustomPools ? { pool: POOL.name, poolRunner: POOL } : { pool: 'forks' }),
      poolMatchGlobs: [],
      poolOptions: { forks },
      isolate: true,
      testTimeout: 0,
      allowOnly: true,
    });
    Object.assign(config, { fileParallelism: true, retry: 0, bail: 0, dangerouslyIgnoreUnhandledErrors: false });
    // Otherwise vitest 5 counts every use of an import, which takes time.
    Object.assign(config.benchmark ?? {}, { suppressExportGetterWarnings: true });
  }
  for (const { benchmark } of instance.projects) Object.assign(benchmark ?? {}, { writeResult: async () => {} });
  // The projects of a workspace have Vite servers of their own, which do not get the plugins of the root.
  for (const { vite } of instance.projects)
    for (const { plugins: own } of vite === undefined ? [] : [vite.config, ...Object.values(vite.environments ?? {})])
      if (!own.some(({ name }) => name === exportsPlugin.name)) own.push(exportsPlugin);
  return instance;
}

function refuseForbidden(id: string): void {
  const { project, forbidden } = wanted;
  if (isAbsolute(id) && isOfCheckout(id, project, forbidden))
    throw new Error(
      `${id} belongs to the working tree and not to the commit. Import it by a relative path, so that each commit uses its own copy`,
    );
}

/**
 * Writes a module that exports the benchmark runner which the client has prepared. The module goes into node_modules, because
 * Vite does not transform files there.
 */
function writeRunner(): string {
  mkdirSync(join(folder, 'node_modules'));
  const path = join(folder, 'node_modules', 'runner.mjs');
  writeFileSync(path, `export default await globalThis[Symbol.for('${RUNNER}')]();\n`);
  return path;
}

const runner = writeRunner();
const started = start();
// Ignore a start-up error here. `carryOut` reports it to each client.
started.catch(() => {});
let specifications: Specification[] | undefined;

const fileOf = (specification: Specification) => specification.moduleId ?? specification[1] ?? '';

async function carryOut(request: Exclude<ToServer, { do: 'relay' }>, client: Socket): Promise<FromServer> {
  const instance = await started;
  specifications ??= await (instance.globTestSpecifications?.() ?? instance.globTestFiles());
  if (request.do === 'find-files') return { is: 'files', files: specifications.map(fileOf) };
  const { file } = request;
  const [found, ...others] = specifications.filter((each) => fileOf(each) === file);
  const project = found?.project ?? found?.[0] ?? known(instance.projects[0], 'vitest has a project');
  refuseUnsupported(project.config);
  if (wanted.vitest.major < 5) Object.assign(project.config, { runner });
  const specification = found ?? project.createSpecification?.(file) ?? project.createSpec?.(file, 'forks') ?? [project, file];
  running = { client };
  try {
    await (instance.runTestSpecifications?.([specification], false) ?? instance.runFiles([specification], false));
  } finally {
    running = undefined;
  }
  const { state } = instance;
  return {
    is: 'ended',
    failures: [...state.getFiles([file]).flatMap(failuresOf), ...state.getUnhandledErrors().map((error) => failureOf(error))],
    notes:
      others.length === 0
        ? []
        : [
            `it belongs to several projects of vitest, and runs only in '${project.config.name}'. To choose another project, exclude the file from this one`,
          ],
  };
}

function refuseUnsupported({ browser, benchmark, runner: own }: Configuration): void {
  const refused = [
    browser?.enabled === true && 'browser',
    own !== undefined && own !== runner && 'runner',
    benchmark?.provider !== undefined && 'benchmark.provider',
  ].find(Boolean);
  if (refused)
    throw new Error(`vitest's option ${refused} is not supported: remove it from the configuration that the benchmarks use`);
}

function failuresOf({ id, tasks, result }: Task): Failure[] {
  const own = (result?.errors ?? []).map((error) => ({ ...failureOf(error), test: id }));
  return [...own, ...(tasks ?? []).flatMap(failuresOf)];
}

function failureOf({ name, message = 'no reason given', cause }: Thrown): Failure {
  const text = stripVTControlCharacters(cause?.message === undefined ? message : `${message}: ${cause.message}`);
  return { message: text, isAssertion: name === 'AssertionError' || /\.toBe(Faster|Slower)Than/.test(text) };
}

function serve(client: Socket): void {
  client.on('error', () => {});
  // Exit if a client disconnects during a run, because vitest cannot always recover from losing a worker.
  client.on('close', () => (running === undefined ? process.send?.('idle', () => {}) : end()));
  receive(client, (request: ToServer) => {
    if (request.do === 'relay') running?.worker?.emit('message', request.message);
    else
      void carryOut(request, client)
        .catch((error: unknown): FromServer => ({ is: 'failed', error: stripVTControlCharacters(errorMessage(error)) }))
        .then((answer) => send(client, answer));
  });
}

let isEnding = false;

function end(): void {
  if (isEnding) return;
  isEnding = true;
  systemClock.schedule(CLOSE_LIMIT_MS, () => exit(1));
  running?.worker?.kill();
  void started
    .then((instance) => instance.close())
    .catch(() => {})
    .then(() => exit(0));
}

process.on('disconnect', end);
createServer(serve).listen(socketPath, () => process.send?.('listening', () => {}));
