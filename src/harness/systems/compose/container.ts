// The container of a member or job, which Compose has created, and what the engine says of it.

import type { ContainerRuntimeClient } from 'testcontainers';
import { type Clock, sleep } from '../../../runtime/clock.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import { ContainerBody } from '../docker/docker-body.ts';
import { LaunchError } from '../running-system.ts';
import type { ComposeProject } from './project.ts';

export type ContainerFacts = Awaited<ReturnType<ContainerRuntimeClient['container']['inspect']>>;

const ASK_AGAIN_MS = 100;

export class ServiceContainer {
  readonly #engine: ContainerRuntimeClient;
  readonly #clock: Clock;
  /** Attached before the container starts, so that no line and no end is missed. */
  #first: ContainerBody | undefined;
  readonly member: string;
  /** From before its first start. */
  readonly created: ContainerFacts;

  /** Call it before Compose starts the container. @throws LaunchError */
  static async of(project: ComposeProject, member: string, clock: Clock): Promise<ServiceContainer> {
    const { engine } = project;
    const created = await engine.container.getById(await project.containerOf(member)).inspect();
    return new ServiceContainer(engine, member, created, await ContainerBody.expect(engine, created), clock);
  }

  private constructor(
    engine: ContainerRuntimeClient,
    member: string,
    created: ContainerFacts,
    first: ContainerBody,
    clock: Clock,
  ) {
    this.#engine = engine;
    this.#clock = clock;
    this.#first = first;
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
  async run(signal: AbortSignal): Promise<ContainerBody> {
    const first = this.#first;
    if (first === undefined) return ContainerBody.join(this.#engine, this.created.Id);
    while ((await this.inspect()).State.Status === 'created') await sleep(this.#clock, ASK_AGAIN_MS, signal);
    this.#first = undefined;
    return first;
  }

  /** Call it when it has ended. Undefined if the engine does not start it again, or after `signal`. */
  async restarted(signal: AbortSignal): Promise<ContainerBody | undefined> {
    let endedAt: string | undefined;
    while (this.hasRestartPolicy && !signal.aborted) {
      const facts = await this.inspect().catch(() => undefined);
      if (facts?.State.Running !== true) break;
      endedAt ??= facts.State.FinishedAt;
      if (!facts.State.Restarting) return ContainerBody.follow(this.#engine, facts, Date.parse(endedAt));
      await sleep(this.#clock, ASK_AGAIN_MS, signal).catch(() => {});
    }
    return undefined;
  }

  /** Lets go of a container that never started. */
  leave(): void {
    this.#first?.leave();
  }
}
