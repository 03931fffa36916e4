// The container of a member that somebody else has started: what a restart must bring back.

import type { ContainerRuntimeClient } from 'testcontainers';
import type { Clock } from '../../../runtime/clock.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import { poll } from '../../../runtime/wait.ts';
import { listeningPortsOf } from '../docker/listening-ports.ts';
import { LaunchError } from '../running-system.ts';
import { KeptPorts } from './kept-ports.ts';

type Inspected = Awaited<ReturnType<ContainerRuntimeClient['container']['inspect']>>;

const ASK_AGAIN_MS = 50;
/** A restart waits for a health check that runs at least this often. Waiting for a rarer one would lengthen the fault. */
const MAX_HEALTH_INTERVAL_NS = 5e9;

/** @param member the container's name in messages @throws LaunchError unless the container runs */
export async function inspectRunning(engine: ContainerRuntimeClient, member: string, container: string): Promise<Inspected> {
  const facts = await engine.container
    .getById(container)
    .inspect()
    .catch((error: unknown) => {
      throw new LaunchError(
        `${member}: the container ${container} was not found: ${errorMessage(error)}. Name a container that \`docker ps\` lists`,
        { cause: error },
      );
    });
  const { Running: isRunning, Paused: isPaused, Status: status } = facts.State;
  if (isRunning && !isPaused) return facts;
  throw new LaunchError(
    `${member}: the container ${container} does not run (${status}). Start it first, or heal the fault that has stopped it`,
  );
}

export class FoundContainer {
  readonly id: string;
  readonly ports: KeptPorts;
  readonly #engine: ContainerRuntimeClient;
  readonly #facts: Inspected;
  #listening: readonly number[] = [];

  /** @throws LaunchError unless the container runs, because attaching would start it */
  static async find(engine: ContainerRuntimeClient, member: string, container: string): Promise<FoundContainer> {
    const facts = await inspectRunning(engine, member, container);
    return new FoundContainer(engine, facts, await KeptPorts.read(engine, facts));
  }

  private constructor(engine: ContainerRuntimeClient, facts: Inspected, ports: KeptPorts) {
    this.id = facts.Id;
    this.ports = ports;
    this.#engine = engine;
    this.#facts = facts;
  }

  /** Says why the container would not come back as it is. The text follows 'because'. */
  get obstacleToRestart(): string | undefined {
    if (this.#facts.HostConfig.AutoRemove === true) return 'the engine would remove its container: start it without --rm';
    if (this.ports.wouldBeLost) return 'the engine would map other ports at its restart: give the container fixed host ports';
    return undefined;
  }

  /** Records the ports on which the container listens. Call this before it is stopped. */
  async rememberListeners(): Promise<void> {
    this.#listening = (await listeningPortsOf(this.#engine, this.id)) ?? this.#listening;
  }

  /** Resolves when the restarted container listens as before, and has passed its health check. Rejects if `signal` is aborted. */
  async awaitService(clock: Clock, signal: AbortSignal): Promise<void> {
    const { Interval: intervalNs = 0 } = this.#facts.Config.Healthcheck ?? {};
    const awaitsHealth = intervalNs > 0 && intervalNs <= MAX_HEALTH_INTERVAL_NS;
    await poll(clock, { intervalMs: ASK_AGAIN_MS, signal }, async () => {
      const listening = (await listeningPortsOf(this.#engine, this.id)) ?? this.#listening;
      if (!this.#listening.every((port) => listening.includes(port))) return false;
      return !awaitsHealth || (await this.#engine.container.getById(this.id).inspect()).State.Health?.Status !== 'starting';
    });
  }
}
