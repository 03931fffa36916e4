// One node of a cluster that compose started. Its container existed before the run and stays.

import { join } from 'node:path';
import type { ContainerRuntimeClient } from 'testcontainers';
import { errorMessage } from '../../../../runtime/error-message.ts';
import { LaunchError, type Role } from '../../running-system.ts';
import { ContainerHandle } from '../../docker/container-handle.ts';
import { NodeProcess, type NodeProcessOptions } from './node-process.ts';

export interface ComposeNodeOptions extends Omit<NodeProcessOptions, 'logFile' | 'arguments' | 'spawn'> {
  readonly engine: ContainerRuntimeClient;
  readonly container: string;
  readonly http: string;
  readonly logFolder: string;
}

const STATUS_TIMEOUT_MS = 5_000;

export class ComposeNode extends NodeProcess {
  readonly #options: ComposeNodeOptions;
  readonly #handles: ContainerHandle[] = [];
  #hasSaidRole = false;
  /** Whether the node was started before the harness attached. If so, it is already serving. */
  #found = true;

  constructor(options: ComposeNodeOptions) {
    const { engine, container, onEvent } = options;
    super({
      ...options,
      logFile: join(options.logFolder, `${options.id}.log`),
      arguments: [],
      spawn: async () => this.#keep(await ContainerHandle.join(engine, container)),
      onEvent: (event) => {
        this.#hasSaidRole ||= event.type === 'role';
        onEvent(event);
      },
    });
    this.#options = options;
  }

  /** Fetches the node's role and reports it, unless the node has reported one since the harness attached. @throws LaunchError */
  async sayRole(): Promise<void> {
    const { id, http } = this.#options;
    const status = await this.#status();
    if (status.nodeId !== id)
      throw new LaunchError(
        `the node at http://${http} is ${status.nodeId}, not ${id}. Check the node ids and the published ports in the compose file`,
      );
    if (this.#hasSaidRole) return;
    const { role, term, leaderId } = status;
    this.emit({ type: 'role', role, term, ...(leaderId !== '' && { leader: leaderId }) });
  }

  async leave(): Promise<string | undefined> {
    const problem = await this.#wake().then(
      () => undefined,
      (error: unknown) => `${this.id} could not be left running: ${errorMessage(error)}. Start it with 'docker compose up -d'`,
    );
    for (const handle of this.#handles.splice(0)) handle.leave();
    await this.closeLog();
    return problem;
  }

  protected override serves(): Promise<void> {
    const found = this.#found;
    this.#found = false;
    return found ? Promise.resolve() : super.serves();
  }

  #keep(handle: ContainerHandle): ContainerHandle {
    this.#handles.push(handle);
    return handle;
  }

  async #wake(): Promise<void> {
    const { engine, container } = this.#options;
    const { State: state } = await engine.container.getById(container).inspect();
    if (state.Paused) await engine.container.getById(container).unpause();
    else if (!state.Running) await engine.container.getById(container).start();
  }

  async #status(): Promise<{ nodeId: string; role: Role; term: number; leaderId: string }> {
    const { id, http } = this.#options;
    try {
      const response = await fetch(`http://${http}/readyz`, { signal: AbortSignal.timeout(STATUS_TIMEOUT_MS) });
      return (await response.json()) as { nodeId: string; role: Role; term: number; leaderId: string };
    } catch (error) {
      throw new LaunchError(
        `${id} runs, but does not respond at http://${http}/readyz: ${errorMessage(error)}. See why with 'docker compose logs ${id}'`,
        {
          cause: error,
        },
      );
    }
  }
}
