// The member of a compose project that is a process on this machine.

import { readProcessStat, TICKS_PER_SECOND } from '../../../../../runtime/process-stat.ts';
import { sum } from '../../../../../runtime/sum.ts';
import { poll } from '../../../../../runtime/wait.ts';
import { environmentForTree, GATED_CHECKOUT, pathForTree } from '../../../../../runtime/tree-path.ts';
import { FIRST_EPHEMERAL_PORT } from '../../../docker/links/listeners.ts';
import type { Guard } from '../../../members/guard.ts';
import type { MemberProfiling } from '../../../members/member-profiling.ts';
import { LastLines, readLines } from '../../../members/output-lines.ts';
import { membersOfFamily } from '../../../members/process-family.ts';
import type { ChildHandle, ProcessEnd, ProcessHandle } from '../../../members/process-handle.ts';
import { inheritedEnvironment } from '../../../members/tracing-environment.ts';
import { type Happening, LaunchError } from '../../../running-system.ts';
import { explainObstacles } from '../../../sandbox/obstacles.ts';
import type { ProgramKind } from '../../../sandbox/policy.ts';
import type { CheckedPort } from '../../../services/accept-queue.ts';
import type { CommonDefinition, Member } from '../../../services/options.ts';
import { ServiceMember, type ServiceMemberOptions } from '../../../services/service-member.ts';
import { isSidePort, mainFirst } from '../ports.ts';
import type { CommandEnd, CommandKind, SetupMember } from '../setup-commands.ts';
import type { AppNetwork } from './app-network.ts';
import type { AppSandbox, ExposedWriteError } from './app-sandbox.ts';
import { PORT_OPTION, refuseContainerCallers, SHARED_NETWORK } from './app-seal.ts';
import { adviseOnMissingServer, findFailedConnection } from './missing-servers.ts';
import { APP } from './options.ts';
import type { AppPlan } from './plan.ts';

export interface AppMemberOptions extends ServiceMemberOptions<Member, CommonDefinition> {
  readonly plan: AppPlan;
  readonly network: AppNetwork;
  readonly appSandbox: AppSandbox;
  /** Value of `MARK`, which no other run has. */
  readonly mark: string;
  readonly guard: Guard;
  /** Profiles the application, but not its set-up commands. */
  readonly profiling: MemberProfiling | undefined;
  readonly onNote: (note: string) => void;
  /** Gets the notes that belong in the result too. */
  readonly onLastingNote: (note: string) => void;
}

const POLL_MS = 100;
/** Time between two searches for writes to the user's files, each of which reads the list of processes. */
const WRITES_POLL_MS = { starting: 100, ready: 1_000 };
/**
 * A port in the ephemeral range is a build tool's, or that of a server without `PORT`. It counts as the application's if no other
 * follows in this time, which is shorter once the programs have stopped computing.
 */
const HIGH_PORT_AFTER_MS = { busy: 45_000, idle: 5_000 };
/** Programs that use less CPU time than this in the shorter wait are idle. */
const IDLE_TICKS = 10;
/** The usual port of gRPC lies among the ephemeral ones. */
const GRPC_PORT = 50_051;
const NETWORK_ERROR =
  /refused|unreach|ENOTFOUND|EAI_AGAIN|name resolution|resolve|translate host|unknown ?host|\bconnect(ion)?\b(?![(.])|Connect(ion)?(Error|Exception)/i;

/** Returns the value of `MARK` for the set-up and seed commands of the application that has `mark`. */
export function markCommands(mark: string): string {
  return `${mark}/command`;
}

export class AppMember extends ServiceMember<Member, CommonDefinition> implements SetupMember {
  /** See `SeenMember`. */
  pids: readonly number[] | undefined;
  readonly #options: AppMemberOptions;
  #listensSinceMs: number | undefined;
  #lastWork: { readonly atMs: number; readonly ticks: number } | undefined;
  readonly #running = new Set<ChildHandle>();
  #setup: ChildHandle | undefined;
  #tests: ChildHandle | undefined;
  #exposedWrite: ExposedWriteError | undefined;
  /** The application's other ports, while it does not listen on the wanted one. */
  #otherPorts: readonly number[] | undefined;
  #hasNotedMissingServer = false;
  #hasNotedObstacle = false;

  constructor(options: AppMemberOptions) {
    super(options);
    this.#options = options;
  }

  /** Set-up commands run before the application starts. */
  listensUnready(): Promise<boolean> {
    return Promise.resolve(false);
  }

  async execute(args: readonly string[], signal: AbortSignal, kind: CommandKind): Promise<CommandEnd> {
    const handle = (this.#setup = await this.#run(kind, args, signal));
    const tail = new LastLines();
    const keep = (line: string): void => {
      tail.add(line);
      this.log(line);
    };
    const [{ code }] = await Promise.all([handle.ended, readLines(handle.stdout, keep), readLines(handle.stderr, keep)]);
    this.refuseExposedWrite();
    return { exitCode: code ?? 1, output: `${tail.text}\n${this.#advise(tail.text).trim()}` };
  }

  /** Starts a test command, whose servers get this member's profilers. An undefined variable is removed. */
  async startTests(command: string, variables: NodeJS.ProcessEnv, signal: AbortSignal): Promise<ChildHandle> {
    this.#tests = await this.#run('tests', ['/bin/sh', '-c', command], signal, variables);
    return this.#tests;
  }

  override async start(): Promise<void> {
    await super.start().finally(() => this.refuseExposedWrite());
  }

  protected override log(line: string): void {
    this.#options.appSandbox.sandbox.hear(line);
    super.log(line);
  }

  /** An application that connects only for a request, or that keeps retrying, has no failed start to explain. */
  protected override hear(line: string): void {
    super.hear(line);
    this.#noteObstacle();
    const { plan, onLastingNote } = this.#options;
    if (!plan.isAlone || this.#hasNotedMissingServer) return;
    const failure = findFailedConnection(line);
    if (failure === undefined) return;
    this.#hasNotedMissingServer = true;
    onLastingNote(`${APP} reports '${failure}'. ${adviseOnMissingServer(plan.isPrivate)}`);
  }

  protected override emit(what: Happening, wallMs?: number): void {
    const how = this.#exposedWrite?.message;
    super.emit(what.type === 'exited' && how !== undefined ? { ...what, how, isOurs: true } : what, wallMs);
  }

  /** Stops all programs of the application, as `ChildHandle.stop` does. */
  async interrupt(): Promise<void> {
    this.expectEnd();
    await Promise.all([...this.#running].map((handle) => handle.stop()));
  }

  override kill(): Promise<string> {
    this.#setup?.kill('SIGKILL');
    this.#tests?.kill('SIGKILL');
    return super.kill();
  }

  override async wipe(): Promise<string> {
    return this.deleteData();
  }

  protected deleteData(): never {
    throw new LaunchError(
      `${APP} cannot be wiped: the run cannot tell its data from the other files of the project. Use the fault crash, or wipe another service`,
    );
  }

  protected spawn(): Promise<ProcessHandle> {
    const { plan } = this.#options;
    // A shell would not pass the stop signal on, so a single command replaces it.
    const isSingle = !/[;&|()\n]|^\s*(exec|exit|\.) /.test(plan.command);
    return this.#run('application', ['/bin/sh', '-c', isSingle ? `exec env ${plan.command}` : plan.command]);
  }

  protected override async serves(signal: AbortSignal): Promise<void> {
    const startedMs = this.clock.now();
    if (this.#options.plan.isPrivate) await poll(this.clock, { intervalMs: POLL_MS, signal }, () => this.#findListener());
    await super.serves(signal, startedMs);
  }

  protected async findCheckedPort(): Promise<CheckedPort | undefined> {
    const { service, network } = this.#options;
    return service.ready === 'tcp' ? network.locateListener() : undefined;
  }

  protected override get missing(): string {
    if (this.#otherPorts === undefined) return super.missing;
    if (this.#otherPorts.length === 0) return 'it listens on no port';
    return `it listens only on the port ${this.#otherPorts.join(' and ')}. Name the right one with ${PORT_OPTION}, which also sets PORT`;
  }

  /** Leaves out the output about a port in use, which would make the launch try again in vain. */
  protected override problem(outputTail: string, end?: ProcessEnd): string {
    if (!/EADDRINUSE|address already in use/i.test(outputTail)) return super.problem(outputTail, end);
    if (this.#options.plan.isAlone)
      return `${APP} needs a port that is in use. Stop the program that listens there, or let ${APP} use another port. The output is in ${this.logFile}`;
    return `${APP} needs a port that is in use. The compose file publishes ${this.#listRoutes()}. If it has the application too, leave that service out with --without. The output is in ${this.logFile}`;
  }

  protected advice(outputTail: string, end: ProcessEnd | undefined): string {
    return end?.code === 0 ? ' Its command must start a server, and stay in the foreground.' : this.#advise(outputTail);
  }

  #noteObstacle(): void {
    const { appSandbox, onLastingNote } = this.#options;
    const obstacle = this.#hasNotedObstacle ? undefined : appSandbox.obstacle;
    if (obstacle === undefined || obstacle.yieldsToCopy === true) return;
    this.#hasNotedObstacle = true;
    onLastingNote(`${APP} ${obstacle.cause}. ${obstacle.remedy}`);
  }

  #advise(output: string): string {
    const { obstacle } = this.#options.appSandbox;
    if (obstacle !== undefined) return ` ${explainObstacles('The program', [obstacle])}`;
    const { isAlone, isPrivate } = this.#options.plan;
    if (isAlone) return findFailedConnection(output) === undefined ? '' : ` ${adviseOnMissingServer(isPrivate)}.`;
    if (!isPrivate || !NETWORK_ERROR.test(output)) return '';
    return ` In its private network, ${APP} reaches only the ports that the compose file publishes: ${this.#listRoutes()}. If it needs other servers, use ${SHARED_NETWORK}.`;
  }

  #listRoutes(): string {
    const routes = this.#options.plan.routes.filter(({ to }) => to !== APP);
    return routes.map(({ host, port, to }) => `${host}:${port} (${to})`).join(', ') || 'none';
  }

  /** Resolves with whether the application listens. Its first start decides the port. */
  async #findListener(): Promise<boolean> {
    const { network, plan, onNote } = this.#options;
    const listeners = await network.readListeners();
    const ports = mainFirst(listeners.map(({ port }) => port).toSorted((a, b) => a - b));
    // Debuggers and build tools listen before the application does.
    const hasWaited = ports.length > 0 && this.#hasWaitedForPort();
    const likely = ports.filter((port) => (port < FIRST_EPHEMERAL_PORT || port === GRPC_PORT || hasWaited) && !isSidePort(port));
    const wanted = network.listener?.port ?? plan.outline.ports[0];
    const listener = listeners.find(({ port }) => port === (wanted ?? likely[0]));
    this.#otherPorts = listener === undefined ? ports : undefined;
    if (listener === undefined) return false;
    if (network.listener === undefined) {
      refuseContainerCallers(plan.settings, listener.port);
      await network.openEntrance(listener);
    }
    if (wanted === undefined)
      onNote(`${APP} listens on the port ${listener.port} of its private network. --port chooses another one`);
    return true;
  }

  #hasWaitedForPort(): boolean {
    const atMs = this.clock.now();
    const pids = [...this.#running].flatMap(({ family }) => (family === undefined ? [] : membersOfFamily(family)));
    const ticks = Math.round(sum(pids, (pid) => readProcessStat(pid)?.seconds ?? 0) * TICKS_PER_SECOND);
    if (this.#lastWork === undefined || Math.abs(ticks - this.#lastWork.ticks) >= IDLE_TICKS) this.#lastWork = { atMs, ticks };
    this.#listensSinceMs ??= atMs;
    return atMs - this.#listensSinceMs >= HIGH_PORT_AFTER_MS.busy || atMs - this.#lastWork.atMs >= HIGH_PORT_AFTER_MS.idle;
  }

  /** Kills the application and its commands at the first sign of a write to the user's files. */
  #stopAtExposedWrite(): void {
    this.#exposedWrite ??= this.#options.appSandbox.findExposedWrite([...this.#running].flatMap(({ family }) => family ?? []));
    if (this.#exposedWrite !== undefined) for (const handle of this.#running) handle.kill('SIGKILL');
  }

  refuseExposedWrite(): void {
    this.#stopAtExposedWrite();
    if (this.#exposedWrite !== undefined) throw this.#exposedWrite;
  }

  #watchWrites(handle: ChildHandle): void {
    const schedule = (): (() => void) =>
      this.clock.schedule(
        WRITES_POLL_MS[(this.firstStartMs ?? this.#tests) === undefined || handle === this.#setup ? 'starting' : 'ready'],
        () => {
          this.#stopAtExposedWrite();
          cancel = schedule();
        },
      );
    let cancel = schedule();
    this.#running.add(handle);
    void handle.ended.then(() => {
      cancel();
      this.#running.delete(handle);
    });
  }

  async #run(
    kind: ProgramKind,
    args: readonly string[],
    signal?: AbortSignal,
    variables: NodeJS.ProcessEnv = {},
  ): Promise<ChildHandle> {
    const { plan, appSandbox, guard, mark } = this.#options;
    const profiling = kind === 'application' || kind === 'tests' ? this.#options.profiling : undefined;
    const checkout = process.env[GATED_CHECKOUT];
    // With an absolute path into the user's checkout, both sides of a gate would run the same code.
    const own = this.noted(args).map((arg) =>
      arg.replaceAll(/(?<=^|[\s=])\/[^\s'";&|)]+|(?<=['"])\/[^'"]+/g, (path) => pathForTree(plan.folder, checkout, path) ?? path),
    );
    this.log(`$ ${own.join(' ')}`);
    const handle = await appSandbox.sandbox.start(kind, own, {
      folder: plan.folder,
      environment: {
        ...inheritedEnvironment(process.env, this.#options.environment),
        ...environmentForTree(plan.folder, checkout, plan.folder),
        ...(plan.outline.ports[0] !== undefined && { PORT: String(plan.outline.ports[0]) }),
        ...this.variables(),
        ...variables,
      },
      extend: (environment) => profiling?.attach(this.id, { variables: environment }).variables,
      // When a program exits, all processes with its mark are killed, and the application may be running.
      mark: kind === 'application' ? mark : markCommands(mark),
      guard,
      signal,
    });
    this.#watchWrites(handle);
    return handle;
  }
}
