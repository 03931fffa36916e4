// The container of a member or job, which Compose has created, and what the engine says of it.

import { text } from 'node:stream/consumers';
import type { ContainerRuntimeClient } from 'testcontainers';
import { jsonObjectIn } from '../../../runtime/attempt.ts';
import { type Clock, sleep } from '../../../runtime/clock.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import { poll } from '../../../runtime/wait.ts';
import { ContainerHandle } from '../docker/container-handle.ts';
import { type ProcessEnd, endOfExitCode } from '../members/process-handle.ts';
import { LaunchError } from '../running-system.ts';
import type { ComposeProject } from './project.ts';

export type ContainerFacts = Awaited<ReturnType<ContainerRuntimeClient['container']['inspect']>>;

/** The engine's event 'die'. */
interface Death {
  readonly timeNano: number;
  readonly Actor: { readonly Attributes: { readonly exitCode: string } };
}

const ASK_AGAIN_MS = 100;

export class ServiceContainer {
  readonly #engine: ContainerRuntimeClient;
  readonly #clock: Clock;
  /** Attached before the container starts, so that no line and no end is missed. */
  #first: ContainerHandle | undefined;
  /** By the engine's clock: when the life that we watch began, and when the last one ended. */
  #startedMs: number;
  #endedMs = 0;
  readonly member: string;
  /** From before its first start. */
  readonly created: ContainerFacts;

  /** Call it before Compose starts the container. @throws LaunchError */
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

  /** Whether the engine may start it again after it has ended by itself. */
  get hasRestartPolicy(): boolean {
    return !['', 'no'].includes(this.created.HostConfig.RestartPolicy?.Name ?? '');
  }

  /** @throws LaunchError if it is gone */
  inspect(): Promise<ContainerFacts> {
    return this.#engine.container
      .getById(this.created.Id)
      .inspect()
      .catch((error: unknown) => {
        throw new LaunchError(`the container of ${this.member} is lost: ${errorMessage(error)}`, { cause: error });
      });
  }

  /** The first time, it waits until Compose has started it. Later, it starts it. @throws LaunchError */
  async run(signal: AbortSignal): Promise<ContainerHandle> {
    const first = this.#first;
    if (first === undefined) {
      const handle = await ContainerHandle.join(this.#engine, this.created.Id);
      this.#startedMs = Date.parse((await this.inspect()).State.StartedAt);
      return handle;
    }
    await poll(this.#clock, { intervalMs: ASK_AGAIN_MS, signal }, async () => (await this.inspect()).State.Status !== 'created');
    this.#first = undefined;
    return first;
  }

  /**
   * Call it when the body of `run` or `restarted` has ended. The engine may have started the
   * container again by then, and Docker 20.10 reports exit code 0. Only its events know better.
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

  /** Call it after `endOf`. Undefined if the engine does not start it again, or after `signal`. */
  async restarted(signal: AbortSignal): Promise<ContainerHandle | undefined> {
    let followed: { readonly handle: ContainerHandle; readonly startedAt: string } | undefined;
    while (this.hasRestartPolicy) {
      const facts = await this.inspect().catch(() => undefined);
      const isUp = facts?.State.Running === true && !facts.State.Restarting;
      // Had it ended meanwhile, the body might have the output of one life and the end of another.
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

  /** Lets go of a container that never started. */
  leave(): void {
    this.#first?.leave();
  }
}
