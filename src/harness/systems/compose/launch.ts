// Starts the services of a compose file, treats them like a running system, and removes them.

import { randomBytes } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import type { ContainerRuntimeClient } from 'testcontainers';
import { formatDuration } from '../../../runtime/duration.ts';
import { secretsOfEnvironment } from '../../../runtime/hidden-values.ts';
import { rememberSecrets } from '../../../runtime/secrets.ts';
import type { ValidComposeFile } from './options.ts';
import type { FoundPlace } from '../found/found-place.ts';
import { LaunchError } from '../running-system.ts';
import { isolate } from './isolation.ts';
import { type ComposeModel, parseComposeModel } from './model.ts';
import { composeProgram, runCompose } from './compose-program.ts';
import { removeMadeFor } from '../docker/docker-cleanup.ts';
import { dockerEngine, labelsOf, thisHarness } from '../docker/docker-engine.ts';
import { engineFiles } from '../docker/engine-files.ts';
import { FoundSystem, type FoundSystemOptions } from '../found/found-system.ts';
import { isFree } from '../members/free-ports.ts';
import { Guard } from '../members/guard.ts';
import { startedOrStopped } from '../members/launched-system.ts';
import { MountCopies } from '../docker/mount-copies.ts';
import { Readiness } from '../services/readiness.ts';

export interface ComposeFileOptions extends FoundSystemOptions {
  readonly system: ValidComposeFile;
  readonly systemId: string;
}

/** Does not include building and pulling images. */
const READY_TIMEOUT_MS = 60_000;

/**
 * Resolves when all services that the scenario names accept connections.
 * @throws LaunchError; then nothing is left running
 */
export async function launchComposeFile(options: ComposeFileOptions): Promise<{ running: FoundSystem; members: FoundPlace[] }> {
  const { system, systemId, folder } = options;
  const program = await composeProgram();
  if (program === undefined)
    throw new LaunchError(
      'a compose file needs Docker Compose: install `docker compose` or docker-compose (Debian package docker-compose)',
    );
  const engine = await dockerEngine();
  // Runs of the same scenario and seed may share an engine.
  const project = `windtunnel-${systemId}-${randomBytes(4).toString('hex')}`.toLowerCase().replaceAll(/[^a-z\d]+/g, '-');
  const file = resolve(folder, system.file);
  const run = (path: string, ...words: string[]): Promise<string> =>
    runCompose(
      [...program, '--project-name', project, '--project-directory', dirname(file), '--file', path, ...words],
      folder,
      project,
    );
  const model = parseComposeModel(await run(file, 'config'));
  for (const { environment = {} } of Object.values(model.services ?? {})) rememberSecrets(secretsOfEnvironment(environment));
  await checkServices(model, system);
  const copies = new MountCopies(engineFiles(engine, labelsOf(project)));
  const guard = new Guard();
  const remove = async () => {
    await removeMadeFor(engine, project, copies);
    await guard.close();
  };
  try {
    await guard.watchMark(project);
    await guard.watchEngine(thisHarness());
    const onNote = (note: string): void => void process.stderr.write(`windtunnel: ${note}\n`);
    await isolate(model, { project, labels: labelsOf(project), copies, onNote });
    const isolated = join(copies.folder, 'compose.json');
    await writeFile(isolated, JSON.stringify(model));
    await run(isolated, 'up', '--detach', '--build').catch(explainTakenPort);
    const members = await Promise.all(
      Object.entries(system.services).map(([service, port]) => memberOf(engine, project, service, port)),
    );
    await Promise.all(members.map((member) => isReady(member, options)));
    const running = new ComposeFileSystem(members, engine, options, remove);
    return { running: await startedOrStopped(running, () => running.find()), members };
  } catch (error) {
    await remove();
    throw error;
  }
}

/** @throws LaunchError if a service is missing, or if its load would reach another program */
async function checkServices({ services = {} }: ComposeModel, system: ValidComposeFile): Promise<void> {
  for (const [name, port] of Object.entries(system.services)) {
    if (!Object.hasOwn(services, name)) throw new LaunchError(`the compose file has no service '${name}', or does not start it`);
    if (services[name]?.network_mode === 'host' && !(await isFree(port)))
      throw new LaunchError(`${name} needs the port ${port} of this machine, which another program uses: stop it first`);
  }
}

/** Other ports are no way out: a client that names a published port would reach the other program. */
function explainTakenPort(error: LaunchError): never {
  if (!/port is already allocated|address already in use/.test(error.message)) throw error;
  throw new LaunchError(
    `a port that the compose file publishes is in use, perhaps by a running project of the same file. Stop that, or load it with external({...}). ${error.message}`,
    { cause: error },
  );
}

class ComposeFileSystem extends FoundSystem {
  readonly #remove: () => Promise<void>;

  constructor(
    members: readonly FoundPlace[],
    engine: ContainerRuntimeClient,
    options: FoundSystemOptions,
    remove: () => Promise<void>,
  ) {
    super(members, engine, options);
    this.#remove = remove;
  }

  override async stop(): Promise<void> {
    await super.stop();
    await this.#remove();
  }
}

/** Uses the published port, or else the container's own address, which only Linux can reach. */
async function memberOf(
  { container: { dockerode } }: ContainerRuntimeClient,
  project: string,
  service: string,
  port: number,
): Promise<FoundPlace> {
  const label = [`com.docker.compose.project=${project}`, `com.docker.compose.service=${service}`];
  const [found, ...others] = await dockerode.listContainers({ all: true, filters: { label } });
  if (found === undefined) throw new LaunchError(`the compose file has no service '${service}', or does not start it`);
  if (others.length > 0)
    throw new LaunchError(`${service} has ${others.length + 1} containers: compose() takes services that have one`);
  if (found.State === 'exited') throw new LaunchError(`${service} ended before it was ready: ${found.Status}`);
  const isOnHost = found.HostConfig.NetworkMode === 'host';
  const published = found.Ports.find(({ PrivatePort, PublicPort }) => PrivatePort === port && PublicPort !== undefined);
  if (published === undefined && !isOnHost && process.platform !== 'linux')
    throw new LaunchError(
      `${service} does not publish its port ${port}, and only Linux reaches a container's own address: add it to the service's ports`,
    );
  const [network] = Object.values(found.NetworkSettings.Networks);
  const address =
    published === undefined ? `${isOnHost ? '127.0.0.1' : network?.IPAddress}:${port}` : `127.0.0.1:${published.PublicPort}`;
  return { name: service, service, address, control: { kind: 'container', container: found.Id } };
}

async function isReady({ name, address }: FoundPlace, { clock }: ComposeFileOptions): Promise<void> {
  const readiness = new Readiness('tcp', { endpoint: address }, clock);
  const late = new AbortController();
  const cancel = clock.schedule(READY_TIMEOUT_MS, () => late.abort());
  await readiness.wait(late.signal);
  cancel();
  if (late.signal.aborted)
    throw new LaunchError(`${name} was not ready after ${formatDuration(READY_TIMEOUT_MS)}: ${readiness.missing}`);
}
