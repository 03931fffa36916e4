// The run's own Compose project: a model that we have rewritten, brought up by Testcontainers.

import { writeFile } from 'node:fs/promises';
import { type ContainerRuntimeClient, DockerComposeEnvironment } from 'testcontainers';
import { errorMessage } from '../../../runtime/error-message.ts';
import { READY_BY_ITS_OUTPUT } from '../docker/docker-body.ts';
import { killFamily, MARK } from '../members/process-family.ts';
import { LaunchError } from '../running-system.ts';
import { composeFailure, runCompose } from './compose-program.ts';
import type { ComposeModel } from './model.ts';
import type { ReadProject } from './read-model.ts';

type ClientOptions = Parameters<ContainerRuntimeClient['compose']['up']>[0];

export class ComposeProject {
  readonly engine: ContainerRuntimeClient;
  readonly name: string;
  readonly #read: Omit<ReadProject, 'model'>;
  readonly #options: ClientOptions & { readonly files: string; readonly composeOptions: string[] };

  /** @param file where the model is written. It has secrets, so only this user may read it. */
  constructor(engine: ContainerRuntimeClient, name: string, read: Omit<ReadProject, 'model'>, file: string) {
    this.engine = engine;
    this.name = name;
    this.#read = read;
    this.#options = {
      projectName: name,
      filePath: read.directory,
      files: file,
      composeOptions: [...read.words, '--project-directory', read.directory],
      environment: { ...read.env, [MARK]: name },
      ...(read.program.length === 1 && { executable: { standalone: true } }),
    };
  }

  write(model: ComposeModel): Promise<void> {
    return writeFile(this.#options.files, JSON.stringify(model));
  }

  /** Runs a command whose output Testcontainers would not return. Never rejects. */
  run(...words: string[]): ReturnType<typeof runCompose> {
    const { program, directory: cwd, env } = this.#read;
    const { composeOptions, files } = this.#options;
    return runCompose([...program, ...composeOptions, '--file', files, ...words], { cwd, env: { ...env, [MARK]: this.name } });
  }

  /** Makes networks, volumes and containers, and starts nothing. @throws LaunchError */
  async create(model: ComposeModel): Promise<void> {
    const unordered = structuredClone(model);
    // Compose v1 would wait for these conditions for ever.
    for (const { depends_on: needs = {} } of Object.values(unordered.services ?? {}))
      for (const how of Object.values(needs)) how.condition = 'service_started';
    await this.write(unordered);
    const { filePath, files, environment, ...client } = this.#options;
    try {
      await new DockerComposeEnvironment(filePath, files)
        .withProjectName(this.name)
        .withEnvironment(environment as Record<string, string>)
        .withClientOptions({ ...client, commandOptions: ['--no-start'] })
        .withDefaultWaitStrategy(READY_BY_ITS_OUTPUT)
        .up();
    } catch (error) {
      throw composeFailure('create the containers', errorMessage(error));
    }
    await this.write(model);
  }

  /** Resolves when all containers have started, in the order of `depends_on`. @throws LaunchError */
  start(): Promise<void> {
    return this.#up('start the services', ['--no-recreate']);
  }

  /** Makes the container of a service again, with its missing volumes. @throws LaunchError */
  createAgain(service: string): Promise<void> {
    return this.#up(`create ${service} again`, ['--no-start', '--no-deps'], [service]);
  }

  /** @throws LaunchError */
  startAlone(service: string): Promise<void> {
    return this.#up(`start ${service}`, ['--no-recreate', '--no-deps'], [service]);
  }

  /** Ends the commands that still run. */
  cancel(): void {
    killFamily({ mark: this.name });
  }

  /** Id of the only container of a service. @throws LaunchError */
  async containerOf(service: string): Promise<string> {
    const label = [`com.docker.compose.project=${this.name}`, `com.docker.compose.service=${service}`];
    const [found] = await this.engine.container.dockerode.listContainers({ all: true, filters: { label } });
    if (found === undefined) throw new LaunchError(`Docker Compose made no container for ${service}`);
    return found.Id;
  }

  async #up(what: string, commandOptions: string[], services?: string[]): Promise<void> {
    // After a failure Testcontainers would remove the containers, which have the reason.
    const client = Object.assign(Object.create(this.engine.compose) as ContainerRuntimeClient['compose'], {
      down: () => Promise.resolve(),
    });
    try {
      await client.up({ ...this.#options, commandOptions }, services);
    } catch (error) {
      throw composeFailure(what, errorMessage(error));
    }
  }
}
