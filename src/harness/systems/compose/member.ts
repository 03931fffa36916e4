// One member of a compose file's service. Its container outlives a crash.

import { sleep } from '../../../runtime/clock.ts';
import { formatDuration } from '../../../runtime/duration.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import { checkContainerPort } from '../docker/container-port.ts';
import type { ProcessEnd, ProcessHandle } from '../members/process-handle.ts';
import type { ServerProcessOptions } from '../members/server-process.ts';
import { LaunchError, type SystemEvent } from '../running-system.ts';
import type { CommonDefinition, Member } from '../services/options.ts';
import { ServiceMember } from '../services/service-member.ts';
import { ServiceHandle } from './service-handle.ts';
import { ServiceContainer } from './container.ts';
import { hasHealthCheck, healthOf } from './health.ts';
import type { ServiceOutline } from './outline.ts';
import type { ComposeProject } from './project.ts';
import { ownVolumes } from './wiping.ts';

export interface ComposeMemberOptions extends Pick<ServerProcessOptions, 'logFile' | 'clock' | 'onEvent'> {
  readonly member: Member;
  /** Its `ready` is not used: the outline has the scenario's. */
  readonly service: CommonDefinition;
  readonly outline: ServiceOutline;
  /** Whether requests by path go to it. */
  readonly isFront: boolean;
  readonly project: ComposeProject;
  readonly container: ServiceContainer;
  /** Aborted when the system stops. */
  readonly stopping: AbortSignal;
  readonly onNote: (note: string) => void;
}

/** Added to the pause between two questions to the engine. */
const ENGINE_PAUSE_MS = 100;
/** The wait for a bystander ends this long before its start would fail. */
const GIVE_UP_EARLIER_MS = 1_000;
const NOT_NAMED = 'The scenario does not list it';

export class ComposeServiceMember extends ServiceMember<Member, CommonDefinition> {
  readonly #options: ComposeMemberOptions;
  #container: ServiceContainer;
  #body: ServiceHandle | undefined;
  /** Who starts the container next. */
  #next: 'us' | 'engine' | 'compose' = 'us';
  /** Pending while the engine brings it back. */
  #comeback: Promise<void> | undefined;
  #isReady = false;
  #hasBeenReady = false;
  #isDone = false;
  /** Whether the launch went on although it was not ready. */
  #isGivenUp = false;
  #hasEndedByItself = false;
  #lastCheck = '';
  #onUnhealthy: (error: Error) => void = () => {};

  constructor(options: ComposeMemberOptions) {
    const given = options.outline.settings.ready;
    const ready = given === 'tcp' ? () => this.#askPort() : (given ?? (() => this.#askReady()));
    const onEvent = (event: SystemEvent): void => options.onEvent(this.#judged(event));
    super({ ...options, service: { ...options.service, ready }, environment: {}, onEvent });
    this.#options = options;
    this.#container = options.container;
  }

  get container(): ServiceContainer {
    return this.#container;
  }

  /** A service that turns out to be a job counts as started. */
  override async start(): Promise<void> {
    try {
      await (this.#comeback ?? super.start());
    } catch (error) {
      if (!this.#isDone || this.#hasBeenReady) throw error;
    }
  }

  /** Its failure to come back would be no work of the fault. @throws LaunchError */
  assertWasSound(): void {
    if (this.#isGivenUp) throw new LaunchError(`${this.id} was not ready at the launch`);
    if (this.#isDone && !this.isRunning) throw new LaunchError(`${this.id} had already ended by itself`);
  }

  /** Refuses before the kill if data would stay. */
  override async wipe(): Promise<string> {
    this.assertWasSound();
    await ownVolumes(this.#options.project.engine, this.#container);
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
    const { project, stopping, clock } = this.#options;
    const next = this.#next;
    this.#next = 'us';
    this.#isDone = false;
    if (next === 'compose') {
      await project.createAgain(this.id);
      this.#container = await ServiceContainer.of(project, this.id, clock);
      await project.startAlone(this.id);
    }
    const running = await (next === 'engine' ? this.#container.restarted(stopping) : this.#container.run(stopping));
    if (running === undefined) throw new LaunchError(`the engine does not start ${this.id} again`);
    return (this.#body = new ServiceHandle(this.#container, running));
  }

  protected override async serves(signal: AbortSignal): Promise<void> {
    const unhealthy = new Promise<never>((_, reject) => (this.#onUnhealthy = reject));
    const ready = Promise.race([super.serves(signal), unhealthy]);
    const isReady = await (this.#isBystander && !this.#hasBeenReady
      ? this.#withoutFailing(ready, signal)
      : ready.then(() => true));
    if (signal.aborted) return;
    // The ends of one that never gets going belong to its start.
    if (isReady) this.#body?.settle();
    this.#isReady = this.#hasBeenReady = true;
  }

  get #isBystander(): boolean {
    return this.#options.outline.isBystander && !this.#options.isFront;
  }

  /** Resolves with whether it has become ready. If not, the run says so. */
  async #withoutFailing(ready: Promise<void>, signal: AbortSignal): Promise<boolean> {
    const { service, onNote } = this.#options;
    const late = sleep(this.clock, service.readyWithin - GIVE_UP_EARLIER_MS, signal).then(() => {
      throw new LaunchError(`${this.id} was not ready after ${formatDuration(service.readyWithin)}: ${this.missing}`);
    });
    try {
      await Promise.race([ready, late]);
      return true;
    } catch (error) {
      if (signal.aborted) return false;
      this.#isGivenUp = true;
      onNote(`${errorMessage(error)}. ${NOT_NAMED}, so the run goes on`);
      return false;
    }
  }

  protected override onExit(): void {
    const wasReady = this.#isReady;
    this.#isReady = false;
    if (!wasReady || this.exitExpected || !this.#container.hasRestartPolicy) return;
    this.#next = 'engine';
    this.#comeback = super.start().finally(() => (this.#comeback = undefined));
    // The events say whether it came back.
    this.#comeback.catch(() => {});
  }

  protected advice(_outputTail: string, end: ProcessEnd | undefined): string {
    const { outline, member } = this.#options;
    if (end !== undefined) return end.code === 0 ? ` If it is meant to end, give the service \`job: true\`.` : '';
    return outline.settings.ready === undefined && outline.portsFrom !== 'scenario' && this.#awaitsPort
      ? ` If it does not listen on its port ${member.port}, give the service a \`port\`, or \`ready: 'started'\`.`
      : '';
  }

  /** A health check may pass before the port is open, so the load's own ports are asked as well. */
  get #awaitsPort(): boolean {
    const { outline, member, isFront } = this.#options;
    if (member.endpoint === '') return false;
    if (isFront || outline.portsFrom === 'scenario') return true;
    return !hasHealthCheck(this.#container.created) && outline.portsFrom !== 'image of another program';
  }

  /** Rejects with the reason why it is not ready. */
  async #askReady(): Promise<void> {
    if (this.#body?.isDown === true) throw new Error('it ends again and again, and the engine restarts it');
    if (hasHealthCheck(this.#container.created)) {
      const { status, last } = healthOf(await this.#container.inspect());
      // After a fault it may still recover, as when what it needs comes back.
      if (status === 'unhealthy' && !this.#hasBeenReady)
        this.#onUnhealthy(
          new LaunchError(`${this.id} is unhealthy: ${last}${this.#isBystander ? '' : `. Its output is in ${this.logFile}`}`),
        );
      if (status === 'unhealthy' && last !== this.#lastCheck) this.log(`[windtunnel: ${(this.#lastCheck = last)}]`);
      if (status !== 'healthy') {
        await sleep(this.clock, ENGINE_PAUSE_MS);
        throw new Error(last);
      }
    }
    if (this.#awaitsPort) await this.#askPort();
  }

  #askPort(): Promise<void> {
    const { project, member } = this.#options;
    return checkContainerPort(project.engine, this.#container.created.Id, member, this.clock);
  }

  #judged(event: SystemEvent): SystemEvent {
    if (event.type !== 'exited' || event.expected) return event;
    const excuse = this.#excuseFor(event);
    if (excuse === undefined) return event;
    const isFirst = !this.#hasEndedByItself;
    this.#isDone = this.#hasEndedByItself = true;
    if (isFirst) this.#options.onNote(`${this.id} has ended with ${event.how}. ${excuse}`);
    const { failedStart: _, ...rest } = event;
    // No fault is to blame for a service that ends again and again.
    return { ...rest, expected: true, ...(isFirst && { mayBeDone: true }) };
  }

  #excuseFor({ how, failedStart }: SystemEvent & { readonly type: 'exited' }): string | undefined {
    const { outline, isFront } = this.#options;
    // A file need not say that a service is a job, such as one that fills a database.
    const looksLikeJob =
      outline.settings.job === undefined && !isFront && outline.portsFrom !== 'scenario' && outline.portsFrom !== 'ports';
    const staysDown = ['', 'no', 'on-failure'].includes(this.#container.created.HostConfig.RestartPolicy?.Name ?? '');
    if (looksLikeJob && staysDown && how === 'exit code 0')
      return 'If it is meant to, give it `job: true`: then the load waits for it';
    const failsToReturn = failedStart !== undefined && this.#hasBeenReady && this.#comeback === undefined;
    return this.#isBystander && !failsToReturn
      ? `${NOT_NAMED}, so that fails the run only if it happened after a fault had begun`
      : undefined;
  }
}
