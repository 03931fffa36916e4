// The Compose project of one run. Its containers are created by Testcontainers from a rewritten copy of the user's compose file.

import { writeFile } from 'node:fs/promises';
import { type ContainerRuntimeClient, DockerComposeEnvironment } from 'testcontainers';
import { errorMessage } from '../../../../runtime/error-message.ts';
import { READY_BY_ITS_OUTPUT } from '../../docker/container-handle.ts';
import { killFamily, MARK } from '../../members/process-family.ts';
import { LaunchError } from '../../running-system.ts';
import { composeFailure, runCompose } from './compose-program.ts';
import { type ComposeModel, sharedWith } from './model.ts';
import type { ReadProject } from './read-model.ts';
import { systemClock } from '../../../../runtime/clock.ts';
import { formatDuration } from '../../../../runtime/duration.ts';
import { LONG_STEP_MS, RAISE_STEP_TIMEOUT, raisedTimeoutMs, stepTimeoutMs } from '../../../../runtime/step-timeout.ts';
import { withTimeout } from '../../../../runtime/wait.ts';

type ClientOptions = Parameters<ContainerRuntimeClient['compose']['up']>[0];

export class ComposeProject {
  readonly engine: ContainerRuntimeClient;
  readonly name: string;
  #isCancelled = false;
  readonly #read: Omit<ReadProject, 'model'>;
  readonly #options: ClientOptions & { readonly files: string; readonly composeOptions: string[] };

  /** @param file path to which the compose model is written. The model has secrets, so only this user may read the file. */
  constructor(engine: ContainerRuntimeClient, name: string, read: Omit<ReadProject, 'model'>, file: string) {
    this.engine = engine;
    this.name = name;
    this.#read = read;
    this.#options = {
      projectName: name,
      filePath: read.directory,
      files: file,
      composeOptions: [...read.args, '--project-directory', read.directory],
      environment: { ...read.env, [MARK]: name },
      ...(read.program.length === 1 && { executable: { standalone: true } }),
    };
  }

  /** Compose v1 sets a container's further networks and its links only when it starts the container itself. */
  get mayBeV1(): boolean {
    return this.#read.program.length === 1;
  }

  /** Writes the model. Call this before each command that has a new model. @throws LaunchError after `cancel` */
  async write(model: ComposeModel): Promise<void> {
    this.#refuseIfCancelled();
    await writeFile(this.#options.files, JSON.stringify(model));
  }

  /** Runs a command whose output Testcontainers would not return. Never rejects. */
  run(...args: string[]): ReturnType<typeof runCompose> {
    return this.#run(args, {});
  }

  /**
   * Like `run`, for a build or a pull, which has the user's time limit.
   * @param onLine gets each line of the output as it arrives
   */
  runStep(args: readonly string[], onLine?: (line: string) => void): ReturnType<typeof runCompose> {
    const timeoutMs = stepTimeoutMs(LONG_STEP_MS);
    const deadline = new AbortController();
    const cancel = systemClock.schedule(timeoutMs, () => deadline.abort(new Error(describeLate(timeoutMs))));
    return this.#run(args, { onLine, signal: deadline.signal }).finally(cancel);
  }

  #run(args: readonly string[], options: Parameters<typeof runCompose>[2]): ReturnType<typeof runCompose> {
    const { program, directory: cwd, env } = this.#read;
    const { composeOptions, files } = this.#options;
    return runCompose(
      [...program, ...composeOptions, '--file', files, ...args],
      { cwd, env: { ...env, [MARK]: this.name } },
      options,
    );
  }

  /** Limits a command that Testcontainers runs, and that may pull images. */
  #inTime(command: Promise<unknown>): Promise<unknown> {
    const timeoutMs = raisedTimeoutMs(LONG_STEP_MS);
    return withTimeout(systemClock, timeoutMs, command, () => {
      this.cancel();
      throw new Error(describeLate(timeoutMs));
    });
  }

  /** Makes networks, volumes and containers, and starts nothing. @throws LaunchError */
  async create(given: ComposeModel): Promise<void> {
    const model = structuredClone(given);
    const left = new Map(Object.entries(model.services ?? {}));
    // Compose v1 silently drops a reference 'service:NAME' unless that service is running. So create the referenced service
    // first, and refer to its container instead.
    while (left.size > 0) {
      const free = [...left].filter(([, service]) => sharedWith(service).every(({ other }) => !left.has(other)));
      if (free.length === 0)
        throw new LaunchError(
          `the services ${[...left.keys()].join(', ')} cannot be created: their network_mode, pid or ipc options form a cycle. Remove one of these references from the compose file`,
        );
      for (const [name, service] of free) {
        left.delete(name);
        for (const { option, other } of sharedWith(service)) {
          service[option] = `container:${await this.containerOf(other)}`;
          service.depends_on = { [other]: { condition: 'service_started' }, ...service.depends_on };
        }
      }
      await this.#create(
        model,
        free.map(([name]) => name),
      );
    }
    await this.write(model);
  }

  /** Makes the container of a service again, with its missing volumes. @throws LaunchError */
  createAgain(service: string): Promise<void> {
    return this.#up(`create ${service} again`, ['--no-start', '--no-deps'], [service]);
  }

  /** Starts one service without its dependencies. @throws LaunchError */
  startAlone(service: string): Promise<void> {
    return this.#up(`start ${service}`, ['--no-recreate', '--no-deps'], [service]);
  }

  /** Ends the commands that still run, and refuses further ones. */
  cancel(): void {
    this.#isCancelled = true;
    killFamily({ mark: this.name });
  }

  /** Id of the only container of a service. @throws LaunchError */
  async containerOf(service: string): Promise<string> {
    const label = [`com.docker.compose.project=${this.name}`, `com.docker.compose.service=${service}`];
    const [found] = await this.engine.container.dockerode.listContainers({ all: true, filters: { label } });
    if (found === undefined)
      throw new LaunchError(
        `Docker Compose did not create a container for the service ${service}. Check that \`docker compose create ${service}\` works with your compose file`,
      );
    return found.Id;
  }

  #refuseIfCancelled(): void {
    if (this.#isCancelled) throw new LaunchError('Docker Compose was not run, because the system is being stopped');
  }

  async #create(model: ComposeModel, services: string[]): Promise<void> {
    const unordered = structuredClone(model);
    // Replace the `depends_on` conditions. No container starts in this step, so Compose v1 would wait forever for a dependency to
    // become healthy or to complete.
    for (const { depends_on: needs = {} } of Object.values(unordered.services ?? {}))
      for (const how of Object.values(needs)) how.condition = 'service_started';
    await this.write(unordered);
    const { filePath, files, environment, ...client } = this.#options;
    try {
      const creating = new DockerComposeEnvironment(filePath, files)
        .withProjectName(this.name)
        .withEnvironment(environment as Record<string, string>)
        .withClientOptions({ ...client, commandOptions: ['--no-start', '--no-deps'] })
        .withDefaultWaitStrategy(READY_BY_ITS_OUTPUT)
        .up(services);
      await this.#inTime(creating);
    } catch (error) {
      throw composeFailure('create the containers', errorMessage(error));
    }
  }

  async #up(what: string, commandOptions: string[], services?: string[]): Promise<void> {
    this.#refuseIfCancelled();
    // Disable `down`. After a failure Testcontainers would call `down` and remove the containers, whose logs show the reason.
    const client = Object.assign(Object.create(this.engine.compose) as ContainerRuntimeClient['compose'], {
      down: () => Promise.resolve(),
    });
    try {
      await this.#inTime(client.up({ ...this.#options, commandOptions }, services));
    } catch (error) {
      throw composeFailure(what, errorMessage(error));
    }
  }
}

function describeLate(timeoutMs: number): string {
  return `it has not ended after ${formatDuration(timeoutMs)}. ${RAISE_STEP_TIMEOUT}`;
}
