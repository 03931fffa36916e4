// The container of a member or job, which Compose has created, and its state in the engine.

import { text } from 'node:stream/consumers';
import type { ContainerRuntimeClient } from 'testcontainers';
import { jsonObjectIn } from '../../../../runtime/attempt.ts';
import { type Clock, sleep } from '../../../../runtime/clock.ts';
import { errorMessage } from '../../../../runtime/error-message.ts';
import { STOP_GRACE_MS } from '../../../../runtime/step-timeout.ts';
import { abortable, poll, withTimeout } from '../../../../runtime/wait.ts';
import { ContainerHandle } from '../../docker/container-handle.ts';
import { uniqueName } from '../../docker/docker-network.ts';
import { type ProcessEnd, endOfExitCode } from '../../members/process-handle.ts';
import { LaunchError } from '../../running-system.ts';
import { CHECK_ENGINE } from '../../remedies.ts';
import type { ComposeProject } from './project.ts';
import { START_FAILURE } from './publishing.ts';
import { MARK } from '../../members/process-family.ts';

export type ContainerFacts = Awaited<ReturnType<ContainerRuntimeClient['container']['inspect']>>;

/** The engine's event 'die'. */
interface Death {
  readonly timeNano: number;
  readonly Actor: { readonly Attributes: { readonly exitCode: string } };
}

const ASK_AGAIN_MS = 100;
/** Time for the output of a stopped command to arrive. */
const LAST_OUTPUT_MS = 1_000;
/** Sends the signal $1 to the processes that have the entry $0 in their environment. Exits with 0 only if there is one. */
const SIGNAL_MARKED =
  'code=1; for file in $(grep -l "$0" /proc/[0-9]*/environ); do pid=${file#/proc/}; kill -"$1" "${pid%/*}" && code=0; done; exit $code';

export class ServiceContainer {
  readonly #engine: ContainerRuntimeClient;
  readonly #clock: Clock;
  /** Handle for the container's first start. It is attached before the start, so that no output and no exit is missed. */
  #first: ContainerHandle | undefined;
  readonly #firstStart = Promise.withResolvers<void>();
  /** Times of the container's latest start and latest exit, by the engine's clock. */
  #startedMs: number;
  #endedMs = 0;
  readonly member: string;
  /** The result of inspecting the container before its first start. */
  readonly created: ContainerFacts;

  /** Attaches to a member's container. Call this before the container starts. @throws LaunchError */
  static async of(project: ComposeProject, member: string, clock: Clock): Promise<ServiceContainer> {
    const { engine } = project;
    const created = await engine.container.getById(await project.containerOf(member)).inspect();
    return new ServiceContainer(engine, member, created, await ContainerHandle.expect(engine, created), clock);
  }

  private constructor(
    engine: ContainerRuntimeClient,
    member: string,
    created: ContainerFacts,
    first: ContainerHandle,
    clock: Clock,
  ) {
    this.#engine = engine;
    this.#clock = clock;
    this.#first = first;
    this.#startedMs = Date.parse(created.Created);
    this.member = member;
    this.created = created;
  }

  /** Attaches to the container that Compose has created in place of this one. @throws LaunchError */
  attachToReplacement(project: ComposeProject): Promise<ServiceContainer> {
    return ServiceContainer.of(project, this.member, this.#clock);
  }

  /** Whether the engine may restart the container after it has exited by itself. */
  get hasRestartPolicy(): boolean {
    return !['', 'no'].includes(this.created.HostConfig.RestartPolicy?.Name ?? '');
  }

  /** Returns the container's current state from the engine. @throws LaunchError if the container is gone */
  inspect(): Promise<ContainerFacts> {
    return this.#engine.container
      .getById(this.created.Id)
      .inspect()
      .catch((error: unknown) => {
        throw new LaunchError(`the container of ${this.member} cannot be inspected: ${errorMessage(error)}. ${CHECK_ENGINE}`, {
          cause: error,
        });
      });
  }

  /** Runs a command in the container, as its user. */
  exec(command: readonly string[]): Promise<{ readonly exitCode: number; readonly output: string }> {
    return this.#engine.container.exec(this.#engine.container.getById(this.created.Id), [...command]);
  }

  /**
   * Like `exec`. When `signal` is aborted, the command's processes get SIGTERM, and SIGKILL after the grace period. The engine
   * cannot signal them, so that takes `sh` and `grep` in the image. Without those, the processes end with the container.
   * @throws the reason of `signal`, if the command could not be stopped
   */
  async execStoppable(command: readonly string[], signal: AbortSignal): ReturnType<ServiceContainer['exec']> {
    const mark = uniqueName('command');
    const { container } = this.#engine;
    const running = container.exec(container.getById(this.created.Id), [...command], { env: { [MARK]: mark } });
    await abortable(running, signal).catch(() => {});
    if (!signal.aborted) return running;
    const send = (name: string): Promise<boolean> =>
      this.exec(['sh', '-c', SIGNAL_MARKED, `${MARK}=${mark}`, name]).then(
        ({ exitCode }) => exitCode === 0,
        () => false,
      );
    const options = { intervalMs: ASK_AGAIN_MS, timeoutMs: STOP_GRACE_MS };
    if ((await send('TERM')) && !(await poll(this.#clock, options, async () => !(await send('CONT'))))) await send('KILL');
    return withTimeout(this.#clock, LAST_OUTPUT_MS, running, () => {
      throw signal.reason;
    });
  }

  /** Starts the container for the first time. @param by starts it in place of the engine's API. @throws LaunchError */
  async start(by?: () => Promise<void>): Promise<void> {
    const byEngine = () =>
      this.#engine.container
        .getById(this.created.Id)
        .start()
        .catch((error: unknown) => {
          throw new LaunchError(`${START_FAILURE}: ${this.member}: ${errorMessage(error)}`, { cause: error });
        });
    await (by ?? byEngine)();
    this.#firstStart.resolve();
  }

  /** Resolves with the exit code when the container has ended, and will not be restarted. */
  async exitCode(signal: AbortSignal): Promise<number | undefined> {
    return poll(this.#clock, { intervalMs: ASK_AGAIN_MS, signal }, async () => {
      const { Running: isRunning, Restarting: isRestarting, ExitCode: code } = (await this.inspect()).State;
      return !isRunning || (isRestarting && code === 0) ? code : undefined;
    });
  }

  /**
   * Returns a handle of the running container. The first call waits for `start`. Later calls start the container again.
   * @throws LaunchError
   */
  async run(signal: AbortSignal): Promise<ContainerHandle> {
    const first = this.#first;
    if (first === undefined) {
      const handle = await ContainerHandle.join(this.#engine, this.created.Id);
      this.#startedMs = Date.parse((await this.inspect()).State.StartedAt);
      return handle;
    }
    await abortable(this.#firstStart.promise, signal);
    this.#first = undefined;
    return first;
  }

  /**
   * Returns how the container really ended. Call this when the handle from `run` or `restarted` has ended. The handle's exit code
   * may be wrong: if the engine has already restarted the container, Docker 20.10 reports exit code 0. Only the engine's events
   * have the true exit code.
   */
  async endOf(told: ProcessEnd): Promise<ProcessEnd> {
    if (!this.hasRestartPolicy) return told;
    const { State: state } = await this.inspect();
    this.#endedMs = Date.parse(state.FinishedAt);
    const [since, until] = [this.#startedMs / 1_000, Date.parse(state.StartedAt) / 1_000];
    const filters = { container: [this.created.Id], event: ['die'] };
    const events = until > since ? await text(await this.#engine.container.dockerode.getEvents({ since, until, filters })) : '';
    const death = jsonObjectIn(events.split('\n')[0] ?? '') as Death | undefined;
    if (death === undefined) return told;
    this.#endedMs = death.timeNano / 1e6;
    return told.code === 0 ? endOfExitCode(Number(death.Actor.Attributes.exitCode)) : told;
  }

  /**
   * Waits for the engine to restart the container. Returns undefined if the engine does not restart it, or if `signal` is
   * aborted. Call this after `endOf`.
   */
  async restarted(signal: AbortSignal): Promise<ContainerHandle | undefined> {
    let followed: { readonly handle: ContainerHandle; readonly startedAt: string } | undefined;
    while (this.hasRestartPolicy) {
      const facts = await this.inspect().catch(() => undefined);
      const isUp = facts?.State.Running === true && !facts.State.Restarting;
      // Use the handle only if the container has not restarted again meanwhile. Otherwise the handle could mix the output of one
      // start with the exit of another.
      if (followed !== undefined && isUp && facts.State.StartedAt === followed.startedAt) {
        this.#startedMs = Date.parse(followed.startedAt);
        return followed.handle;
      }
      followed?.handle.leave();
      followed = undefined;
      if (facts?.State.Running !== true || signal.aborted) break;
      if (isUp)
        followed = { handle: await ContainerHandle.follow(this.#engine, facts, this.#endedMs), startedAt: facts.State.StartedAt };
      else await sleep(this.#clock, ASK_AGAIN_MS, signal).catch(() => {});
    }
    return undefined;
  }

  /** Detaches from a container that never started. */
  leave(): void {
    this.#first?.leave();
  }
}
