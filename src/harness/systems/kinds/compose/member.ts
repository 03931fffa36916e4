// One member (container) of a compose file's service. After a crash, the same container is started again.

import { sleep } from '../../../../runtime/clock.ts';
import { errorMessage } from '../../../../runtime/error-message.ts';
import { checkContainerPort } from '../../docker/container-port.ts';
import { listeningPortsOf, localProcessOf } from '../../docker/listening-ports.ts';
import type { ProcessEnd, ProcessHandle } from '../../members/process-handle.ts';
import type { ServerProcessOptions } from '../../members/server-process.ts';
import { LaunchError, type SystemEvent } from '../../running-system.ts';
import type { CommonDefinition, Member } from '../../services/options.ts';
import { ServiceMember } from '../../services/service-member.ts';
import { ServiceHandle } from './service-handle.ts';
import type { ServiceContainer } from './container.ts';
import { isStorePort } from '../../store-ports.ts';
import type { CheckedPort } from '../../services/accept-queue.ts';
import { HealthWatch } from './health-watch.ts';
import { hasHealthCheck, recentHealth } from './health.ts';
import {
  becomeFinished,
  becomeServing,
  becomeUnready,
  INITIAL_STATE,
  isFinished,
  isLaunched,
  type MemberState,
} from './member-state.ts';
import type { ServiceOutline } from './outline.ts';
import type { ComposeProject } from './project.ts';
import type { CommandEnd, SetupMember } from './setup-commands.ts';
import { ownVolumes } from './wiping.ts';

export interface ComposeMemberOptions extends Pick<ServerProcessOptions, 'logFile' | 'clock' | 'onEvent'> {
  readonly member: Member;
  /** The service's options. `service.ready` is ignored, because `outline` has the scenario's readiness check. */
  readonly service: CommonDefinition;
  readonly outline: ServiceOutline;
  /** Whether requests that name only a path go to this member. */
  readonly isFront: boolean;
  /** Whether a service may watch the engine. Traefik then routes only to containers that the engine itself calls healthy. */
  readonly isEngineWatched: boolean;
  readonly project: ComposeProject;
  readonly container: ServiceContainer;
  /** Aborted when the system stops. */
  readonly stopping: AbortSignal;
  readonly onNote: (note: string) => void;
}

type ExitEvent = SystemEvent & { readonly type: 'exited' };

/** Extra pause between two health polls, because each poll is a request to the Docker engine. */
const ENGINE_PAUSE_MS = 100;

export class ComposeServiceMember extends ServiceMember<Member, CommonDefinition> implements SetupMember {
  readonly #options: ComposeMemberOptions;
  readonly #health: HealthWatch;
  #container: ServiceContainer;
  #handle: ServiceHandle | undefined;
  #state: MemberState = INITIAL_STATE;
  /** Which party starts the container next. 'us' is the harness. */
  #next: 'us' | 'engine' | 'compose' = 'us';
  /** Pending while the engine restarts the container because of its restart policy. */
  #comeback: Promise<void> | undefined;
  #lastCheck = '';
  /** The ports on which a member without any readiness check listened before a fault stopped it. */
  #earlierPorts: readonly number[] = [];
  #onUnhealthy: (error: Error) => void = () => {};

  constructor(options: ComposeMemberOptions) {
    const given = options.outline.settings.ready;
    const ready = given === 'tcp' ? () => this.#askPort() : (given ?? (() => this.#askReady()));
    const onEvent = (event: SystemEvent): void => this.#onEvent(event);
    super({ ...options, service: { ...options.service, ready }, environment: {}, onEvent });
    this.#options = options;
    this.#container = options.container;
    const {
      portsFrom,
      ports: [port = 0],
    } = options.outline;
    // A database's image may start its server under any command. If it starts none, the engine's own checks decide.
    const hasPort = options.member.endpoint !== '' && (portsFrom !== 'image of another program' || isStorePort(port));
    this.#health = new HealthWatch({
      inspect: () => this.#container.inspect(),
      exec: async (command) => (await this.#container.exec(command)).exitCode,
      checkPort: async () => (hasPort ? this.#askPort() : undefined),
      runsChecks: !options.isEngineWatched,
      clock: options.clock,
    });
  }

  get container(): ServiceContainer {
    return this.#container;
  }

  /**
   * Starts the member. A member may exit before it is ready, as a one-off job does. Such an exit counts as a successful start.
   */
  override async start(): Promise<void> {
    try {
      await (this.#comeback ?? super.start());
    } catch (error) {
      if (this.#state.phase !== 'finished-at-launch') throw error;
    }
  }

  get health(): HealthWatch {
    return this.#health;
  }

  async listensUnready(): Promise<boolean> {
    if (this.#state.phase !== 'launching' || this.#handle === undefined || this.#options.member.endpoint === '') return false;
    return this.#askPort().then(
      () => true,
      () => false,
    );
  }

  /** Runs a set-up command, and adds its output to the member's log. */
  async execute(args: readonly string[], signal: AbortSignal): Promise<CommandEnd> {
    const end = await this.#container.execStoppable(args, signal).catch((error: unknown) => {
      signal.throwIfAborted();
      throw new LaunchError(
        `a set-up command needs a service that keeps running, and cannot run in ${this.id}: ${errorMessage(error)}. Name another service for the command`,
      );
    });
    for (const line of end.output.match(/.+/g) ?? []) this.log(line);
    this.log(`[windtunnel: a set-up command ended with exit code ${end.exitCode}]`);
    return end;
  }

  /** Throws LaunchError if the member was already broken, so that the fault that is about to begin is not blamed. */
  assertWasSound(): void {
    if (isFinished(this.#state) && !this.isRunning)
      throw new LaunchError(`${this.id} had already ended by itself, so no fault can act on it. See why in ${this.logFile}`);
  }

  /** Call this before a fault stops the member. A member without a readiness check is back when it listens as it does now. */
  async rememberPorts(): Promise<void> {
    const { project, outline } = this.#options;
    if (outline.settings.ready !== undefined || this.#awaitsPort || hasHealthCheck(this.#container.created)) return;
    this.#earlierPorts = (await listeningPortsOf(project.engine, this.#container.created.Id)) ?? [];
  }

  override async pollReadiness(signal: AbortSignal): Promise<boolean | undefined> {
    const { ready } = this.#options.outline.settings;
    if (ready !== undefined) return ready === 'tcp' ? undefined : super.pollReadiness(signal);
    if (!this.isUp || !hasHealthCheck(this.#container.created)) return undefined;
    const facts = await this.#container.inspect().catch(() => undefined);
    return facts && recentHealth(facts, this.clock.wallTime());
  }

  /** Deletes the member's data. If some of the data cannot be deleted, throws before the member is killed. */
  override async wipe(): Promise<string> {
    this.assertWasSound();
    await ownVolumes(this.#options.project.engine, this.#container);
    await this.rememberPorts();
    return super.wipe();
  }

  protected async deleteData(): Promise<void> {
    const { engine } = this.#options.project;
    const volumes = await ownVolumes(engine, this.#container);
    await engine.container.getById(this.#container.created.Id).remove({ force: true });
    for (const volume of volumes) await engine.container.dockerode.getVolume(volume).remove();
    this.#next = 'compose';
  }

  protected async spawn(): Promise<ProcessHandle> {
    const { project, stopping } = this.#options;
    const next = this.#next;
    this.#next = 'us';
    this.#state = becomeUnready(this.#state);
    if (next === 'compose') {
      await project.createAgain(this.id);
      this.#container = await this.#container.attachToReplacement(project);
      await this.#container.start(() => project.startAlone(this.id));
    }
    const running = await (next === 'engine' ? this.#container.restarted(stopping) : this.#container.run(stopping));
    if (running === undefined)
      throw new LaunchError(
        `the Docker engine did not restart the container of ${this.id}. Check its restart policy in the compose file, and its output in ${this.logFile}`,
      );
    return (this.#handle = new ServiceHandle(this.#container, running));
  }

  protected override async serves(signal: AbortSignal): Promise<void> {
    const unhealthy = new Promise<never>((_, reject) => (this.#onUnhealthy = reject));
    await Promise.race([super.serves(signal), unhealthy]);
    if (signal.aborted) return;
    // Once the member is ready, treat an exit as the member's end.
    this.#handle?.settle();
    this.#state = becomeServing(this.#state);
  }

  protected async findCheckedPort(): Promise<CheckedPort | undefined> {
    const { outline, member } = this.#options;
    const { ready } = outline.settings;
    const checksPort = ready === undefined ? this.#awaitsPort : ready === 'tcp';
    return checksPort ? { port: member.port, procFolder: await localProcessOf(await this.#container.inspect()) } : undefined;
  }

  get #isLaunched(): boolean {
    return isLaunched(this.#state);
  }

  protected advice(_outputTail: string, end: ProcessEnd | undefined): string {
    const { outline, member } = this.#options;
    if (end?.code === 0 && this.#options.isFront)
      return ' It would get the requests. If it is meant to end, choose another service with `requestsTo`, or give it `job: true` in a scenario.';
    if (end !== undefined) return end.code === 0 ? ` If it is meant to end, give the service \`job: true\`.` : '';
    return outline.settings.ready === undefined && outline.portsFrom !== 'scenario' && this.#awaitsPort
      ? ` If it does not listen on its port ${member.port}, give the service a \`port\`, or \`ready: 'started'\`.`
      : '';
  }

  /**
   * Whether readiness requires an open port. A health check may pass too early, so the ports that the load connects to are also
   * checked.
   */
  get #awaitsPort(): boolean {
    const { outline, member, isFront } = this.#options;
    if (member.endpoint === '') return false;
    if (isFront || outline.portsFrom === 'scenario') return true;
    return !hasHealthCheck(this.#container.created) && outline.portsFrom !== 'image of another program';
  }

  /** Rejects with the reason why the member is not ready. */
  async #askReady(): Promise<void> {
    if (this.#handle?.isDown === true)
      throw new Error("the service's container keeps exiting, and the Docker engine keeps restarting it");
    if (hasHealthCheck(this.#container.created)) {
      const { status, last } = await this.#health.read();
      // After a fault, an unhealthy member may still recover, for example when a dependency comes back.
      if (status === 'unhealthy' && !this.#isLaunched)
        this.#onUnhealthy(new LaunchError(`${this.id} is unhealthy: ${last}. Its output is in ${this.logFile}`));
      if (status === 'unhealthy' && last !== this.#lastCheck) this.log(`[windtunnel: ${(this.#lastCheck = last)}]`);
      if (status !== 'healthy') {
        await sleep(this.clock, ENGINE_PAUSE_MS);
        throw new Error(last);
      }
    }
    if (this.#awaitsPort) await this.#askPort();
    else if (this.#earlierPorts.length > 0) await this.#askEarlierPorts();
  }

  /** One port is enough, because the program may have opened another one only for a while. */
  async #askEarlierPorts(): Promise<void> {
    const ports = await listeningPortsOf(this.#options.project.engine, this.#container.created.Id);
    if (ports === undefined || ports.some((port) => this.#earlierPorts.includes(port))) return;
    await sleep(this.clock, ENGINE_PAUSE_MS);
    throw new Error(`nothing listens on the container's port ${this.#earlierPorts.join(' or ')}, as it did before the fault`);
  }

  #askPort(): Promise<void> {
    const { project, member } = this.#options;
    return checkContainerPort(project.engine, this.#container.created.Id, member, this.clock);
  }

  #onEvent(event: SystemEvent): void {
    if (event.type !== 'exited') return this.#options.onEvent(event);
    const wasServing = this.#state.phase === 'serving';
    const excuse = event.expected ? undefined : this.#excuseFor(event);
    this.#state = excuse === undefined ? becomeUnready(this.#state) : becomeFinished(this.#state);
    this.#options.onEvent(excuse === undefined ? event : this.#excuse(event, excuse));
    if (wasServing && !this.exitExpected && this.#container.hasRestartPolicy) this.#followRestart();
  }

  /** Follows the container while the engine restarts it. */
  #followRestart(): void {
    this.#next = 'engine';
    this.#comeback = super.start().finally(() => (this.#comeback = undefined));
    // Ignore the rejection: the member's events already report whether it came back.
    this.#comeback.catch(() => {});
  }

  /** Turns an exit that does not fail the run into an expected exit event. Tells the user about the first such exit. */
  #excuse(exit: ExitEvent, excuse: string): ExitEvent {
    const { failedStart: _, ...event } = exit;
    const isFirst = this.#state.excusedExits === 1;
    if (isFirst) this.#options.onNote(`${this.id} has ended with ${event.how}. ${excuse}`);
    // Only the first exit may be blamed on a fault. Later exits are not, because a service may keep exiting regardless of faults.
    return { ...event, expected: true, ...(isFirst && { mayBeDone: true }) };
  }

  /** Returns the reason why an unexpected exit does not fail the run, if there is one. */
  #excuseFor({ how }: ExitEvent): string | undefined {
    const { outline, isFront } = this.#options;
    // A service may be a one-off job, such as one that fills a database, although the compose file does not mark it as a job.
    // A port says that it is a server only if it has become ready. Test runners publish the port of their report.
    const hasOwnPort = outline.portsFrom !== undefined && outline.portsFrom !== 'image of another program';
    const isServer = outline.portsFrom === 'scenario' || (hasOwnPort && this.#isLaunched);
    const looksLikeJob = outline.settings.job === undefined && !isFront && !isServer;
    const staysDown = ['', 'no', 'on-failure'].includes(this.#container.created.HostConfig.RestartPolicy?.Name ?? '');
    if (looksLikeJob && staysDown && how === 'exit code 0')
      return 'It is treated as a one-off job, such as a migration. If the load must wait for it, give it `job: true` in a scenario';
    return undefined;
  }
}
