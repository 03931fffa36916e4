// The one place that starts the user's programs on this machine: the application with its commands and tests, and the installs,
// builds, benchmarks and services of a gate. The programs of one sandbox share its files, its network and its processes.

import { randomUUID } from 'node:crypto';
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { onAbort } from '../../../runtime/abort.ts';
import { assert } from '../../../runtime/assert.ts';
import type { Clock } from '../../../runtime/clock.ts';
import { printNoteOnce } from '../../../runtime/printed-notes.ts';
import { isWithin, realPath } from '../../../runtime/real-path.ts';
import type { ConfinedProgram, TimedProgram } from '../../../runtime/tree-programs.ts';
import type { Guard } from '../members/guard.ts';
import { spawnGuarded } from '../members/guarded-program.ts';
import { MARK } from '../members/process-family.ts';
import type { ChildHandle } from '../members/process-handle.ts';
import { readAllowedServers } from '../outside/allowed-servers.ts';
import type { FileChange } from './files/file-view.ts';
import { isRootOfMachine } from './files/mount-layers.ts';
import { listNearSockets } from './files/near-folders.ts';
import { type Holder, HolderError } from './holder.ts';
import { noteGaps, predictGaps, type SandboxChoices } from './machine-support.ts';
import type { Gateway } from './network/gateway.ts';
import { closeNetwork } from './network/network-card.ts';
import { describeBlocked, findObstacle, type Obstacle } from './obstacles.ts';
import { PROGRAM_KINDS, type ProgramKind, type ProgramRules } from './policy.ts';
import { openProjectFiles, type ProjectFiles } from './project-files.ts';

export interface SandboxOptions extends SandboxChoices {
  /** The folders that the programs get a copy of, if they can get no overlay. They start in the first. All paths are real ones. */
  readonly project: readonly string[];
  /** The folders of the run, whose writes last. */
  readonly kept: readonly string[];
  /** Folders in those whose writes are private all the same. */
  readonly covered?: readonly string[];
  /** A kept folder to use as TMPDIR. Default: the private version of the machine's. */
  readonly temporary?: string;
  /** The folders whose settings name registries and proxies, beside the home folder. */
  readonly settings?: readonly string[];
  /** The private writes of another sandbox, with which this one begins. */
  readonly inherited?: readonly FileChange[] | undefined;
  readonly clock: Clock;
  readonly signal?: AbortSignal | undefined;
  readonly onStep?: ((step: string) => void) | undefined;
  readonly onNote?: ((note: string) => void) | undefined;
}

export interface ProgramOptions {
  readonly folder: string;
  /** The whole environment. An undefined variable is removed. */
  readonly environment: NodeJS.ProcessEnv;
  /** Kills the program if this process is killed. */
  readonly guard: Guard;
  /** Value of `MARK`. Default: a new one. */
  readonly mark?: string;
  /** Stops the program and all its processes, as `ChildHandle.stop` does. */
  readonly signal?: AbortSignal | undefined;
  /** Returns further variables, which may extend those that the program gets. */
  readonly extend?: (environment: NodeJS.ProcessEnv) => NodeJS.ProcessEnv | undefined;
}

/**
 * Only the children of a process can enter a PID namespace, so this script starts the program and ends like it. It keeps its own
 * report of a signal out of the output. nsenter could fork too, but would stay stopped after a pause of the whole family.
 * Descriptor 3 stays free for Node's channel to a parent.
 */
const WRAPPER = `exec 9>&2 2>/dev/null
(exec "$@" 2>&9 9>&-)
code=$?
ulimit -c 0
case $code in 130 | 134 | 137 | 139 | 143) kill -$((code - 128)) $$ ;; esac
exit $code`;

/** Disposing discards all private writes, and kills the processes that are left. */
export class Sandbox implements AsyncDisposable {
  readonly files: ProjectFiles;
  /** The obstacles that the programs have met so far, by their causes. */
  readonly obstacles = new Map<string, Obstacle>();
  onObstacle: ((obstacle: Obstacle) => void) | undefined;
  readonly #options: SandboxOptions;
  readonly #kept: readonly string[];
  readonly #cleanup = new AsyncDisposableStack();
  readonly #temporaryFolder: string | undefined;
  #gateway: Gateway | undefined;

  private constructor(options: SandboxOptions, files: ProjectFiles, kept: readonly string[]) {
    const { temporary } = options;
    const [root] = options.project;
    this.#options = options;
    this.#kept = kept;
    this.files = files;
    if (temporary !== undefined) this.#temporaryFolder = files.view?.linkTemporary(temporary);
    else if (root !== undefined) this.#temporaryFolder = files.view?.makeTemporaryBeside(root);
  }

  /** @throws UsageError, HolderError, the errors of `openProjectFiles`, or the signal's reason */
  static async open(options: SandboxOptions, networkGap = predictGaps(options).network): Promise<Sandbox> {
    const { policy, sharesNetwork } = options;
    await using cleanup = new AsyncDisposableStack();
    const hasNetwork = !sharesNetwork && networkGap === undefined;
    const kept = listKept(options);
    noteMissingPaths(options);
    const files = await openProjectFiles(
      {
        ...options,
        means: options.files,
        covered: ['/', ...(options.covered ?? [])],
        kept,
        hidesSockets: !sharesNetwork,
        namespaces: hasNetwork ? ['--ipc', '--net'] : [],
      },
      cleanup,
    );
    const sandbox = new Sandbox(options, files, kept);
    files.view?.inherit(options.inherited ?? []);
    const processGap = await sandbox.holder?.separateProcesses().then(() => undefined, describeRefusal('PID namespaces'));
    if (hasNetwork && policy.network === 'run') await closeNetwork(sandbox.#requireHolder());
    if (hasNetwork && policy.network === 'internet') {
      const refusal = await sandbox.#openGateway(cleanup).then(() => undefined, describeRefusal('routes of a private network'));
      if (refusal !== undefined) return await Sandbox.open(options, refusal);
    }
    noteGaps({ files: files.gap, network: networkGap, processes: processGap ?? predictGaps(options).processes }, options.onNote);
    sandbox.#cleanup.use(cleanup.move());
    return sandbox;
  }

  /** Undefined if the programs get no namespaces. */
  get holder(): Holder | undefined {
    return this.files.view?.holder;
  }

  /** Starts a program. Its standard input is empty. */
  async start(kind: ProgramKind, args: readonly string[], options: ProgramOptions): Promise<ChildHandle> {
    const { policy, survivors }: ProgramRules = PROGRAM_KINDS[kind];
    assert(policy === this.#options.policy, `a program of the kind ${kind} has another policy than this sandbox`);
    const { guard, signal, mark = `sandbox/${randomUUID()}` } = options;
    const environment: NodeJS.ProcessEnv = { ...options.environment, [MARK]: mark };
    for (const [name, value] of Object.entries(environment)) environment[name] = value && this.rewrite(value);
    Object.assign(environment, options.extend?.(environment));
    const folder = this.rewrite(options.folder);
    const { command, env, isWrapped } = this.confine({
      command: args.map((arg) => this.rewrite(arg)),
      cwd: folder,
      env: environment,
    });
    await this.mirrorMachine();
    const spawning = { environment: env, folder, mark, isWrapped, survivors };
    const handle = await spawnGuarded(command, spawning, guard, this.#options.clock);
    if (signal?.aborted === true) void handle.stop();
    if (signal !== undefined) void handle.ended.then(onAbort(signal, () => void handle.stop()));
    return handle;
  }

  /** Returns how a program is started in this sandbox, for a caller that starts it itself. Call `mirrorMachine` first. */
  confine({ command, cwd, env: given, isService, servesOtherUsers }: TimedProgram): ConfinedProgram {
    const env = { ...given };
    const hasUsualTemporary = env['TMPDIR'] === process.env['TMPDIR'] && servesOtherUsers !== true;
    if (this.#temporaryFolder !== undefined && hasUsualTemporary) env['TMPDIR'] = this.#temporaryFolder;
    const isWrapped = this.holder?.hasOwnProcesses === true;
    const before = [
      ...(this.holder?.enter(cwd, isService) ?? []),
      ...(isWrapped ? ['/bin/sh', '-c', WRAPPER, 'sh'] : []),
      ...carryOddVariables(env),
    ];
    return { command: [...before, ...command], env, isWrapped };
  }

  /** See `Gateway.mirrorMachine`. */
  async mirrorMachine(): Promise<void> {
    await this.#gateway?.mirrorMachine();
  }

  /** Points the absolute paths in a text at the private files. */
  rewrite(text: string): string {
    return this.files.moved?.rewrite(text) ?? text;
  }

  /** Returns the path by which this process reaches the private version of a file. */
  reach(path: string): string {
    return this.files.moved?.rewrite(path) ?? this.holder?.reach(path) ?? path;
  }

  /** Looks for an obstacle in a line of the programs' output. */
  hear(line: string): void {
    if (this.holder === undefined) return;
    const { policy } = this.#options;
    const hidesSocket = (path: string): boolean => !this.#kept.some((kept) => isWithin(kept, realPath(path)));
    const obstacle = findObstacle(line, { policy, isUserNamespace: !isRootOfMachine(), hidesSocket });
    if (obstacle !== undefined) this.#record(obstacle);
  }

  /** See `Gateway.publishServers`. */
  async publishServers(): Promise<void> {
    await this.#gateway?.publishServers();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    if (!this.#cleanup.disposed) this.files.view?.saveCaches();
    await this.#cleanup.disposeAsync();
  }

  #requireHolder(): Holder {
    assert(this.holder !== undefined, 'a private network has namespaces');
    return this.holder;
  }

  async #openGateway(cleanup: AsyncDisposableStack): Promise<void> {
    const [{ Gateway }, { MachineServers }, { listNamedServers }] = await Promise.all([
      import('./network/gateway.ts'),
      import('./network/machine-servers.ts'),
      import('./network/named-servers.ts'),
    ]);
    const { settings = [], clock } = this.#options;
    const servers = new MachineServers(() => [...readAllowedServers(), ...listNamedServers(settings)]);
    const onBlocked = (address: string): void => this.#record(describeBlocked(address));
    this.#gateway = cleanup.use(await Gateway.open({ holder: this.#requireHolder(), servers, clock, onBlocked }));
  }

  #record(obstacle: Obstacle): void {
    if (this.obstacles.has(obstacle.cause)) return;
    this.obstacles.set(obstacle.cause, obstacle);
    this.onObstacle?.(obstacle);
  }
}

function listKept({ policy, kept, project, sharesNetwork }: SandboxOptions): string[] {
  const named = [...readAllowedServers().map(({ path }) => path), ...policy.socketVariables.map((name) => process.env[name])];
  const paths = named.flatMap((path) => (path?.startsWith('/') === true ? realPath(path) : []));
  return [...kept, ...paths, ...(sharesNetwork && process.platform === 'linux' ? listNearSockets(project) : [])];
}

function noteMissingPaths({ onNote = printNoteOnce }: SandboxOptions): void {
  for (const { host, port, path } of readAllowedServers()) {
    if (path !== undefined && !existsSync(path))
      onNote(`--allow-outside names ${path}, which does not exist, so the sandbox does not open it. Create it before the run`);
    if (host !== undefined && port === undefined && existsSync(host))
      onNote(`--allow-outside takes '${host}' as the name of a host. For that file or folder, give ${resolve(host)}`);
  }
}

function describeRefusal(what: string): (error: unknown) => string {
  return (error) => {
    if (!(error instanceof HolderError)) throw error;
    return `${what} are denied (${error.message.split('\n')[0]})`;
  };
}

/**
 * A shell drops a variable whose name it cannot use, such as npm's 'npm_config_@scope:registry'. This renames those in
 * `environment`, and returns the arguments that restore them. Their values may be tokens, so they stay out of the arguments.
 */
function carryOddVariables(environment: NodeJS.ProcessEnv): string[] {
  const odd = Object.entries(environment).filter(([name, value]) => value !== undefined && !/^[A-Za-z_]\w*$/.test(name));
  const carriers = odd.map((_, at) => `WINDTUNNEL_CARRIED_${at}`);
  for (const [at, [name, value]] of odd.entries()) environment[carriers[at] ?? ''] = `${name}=${value}`;
  const restored = carriers.map((name) => `"$${name}"`).join(' ');
  return odd.length === 0 ? [] : ['/bin/sh', '-c', `exec env ${restored} "$@"`, 'sh'];
}
