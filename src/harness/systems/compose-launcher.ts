// Starts the services of a compose file, treats them like a running system, and removes them.

import { resolve } from 'node:path';
import type { ContainerRuntimeClient } from 'testcontainers';
import { formatDuration } from '../../runtime/duration.ts';
import { errorMessage } from '../../runtime/error-message.ts';
import type { ValidComposeFile } from './compose-file.ts';
import type { ExternalMember, ValidExternal } from './external.ts';
import { LaunchError } from './cluster.ts';
import { composeProgram, runCompose } from './compose-program.ts';
import { dockerEngine } from './docker-engine.ts';
import { ExternalSystem, type ExternalSystemOptions } from './external-system.ts';
import { Guard } from './guard.ts';
import { startedOrStopped } from './local-cluster.ts';
import { Readiness } from './readiness.ts';

export interface ComposeFileOptions extends Omit<ExternalSystemOptions, 'system'> {
  readonly system: ValidComposeFile;
  readonly clusterId: string;
}

/** Does not include building and pulling images. */
const READY_TIMEOUT_MS = 60_000;

export interface LaunchedComposeFile {
  readonly cluster: ExternalSystem;
  readonly system: ValidExternal;
}

/**
 * Resolves when all services that the scenario names accept connections.
 * @throws LaunchError; then nothing is left running
 */
export async function launchComposeFile(options: ComposeFileOptions): Promise<LaunchedComposeFile> {
  const { system, clusterId, folder } = options;
  const program = await composeProgram();
  if (program === undefined)
    throw new LaunchError(
      'a compose file needs Docker Compose: install `docker compose` or docker-compose (Debian package docker-compose)',
    );
  const project = `windtunnel-${clusterId}`;
  const command = [...program, '--project-name', project, '--file', resolve(folder, system.file)] as const;
  const down = [...command, 'down', '--volumes', '--remove-orphans'] as const;
  const guard = new Guard();
  await guard.watchCommand(down);
  const remove = async () => {
    await runCompose(down, folder).catch((error: unknown) => process.stderr.write(`windtunnel: ${errorMessage(error)}\n`));
    await guard.close();
  };
  try {
    await runCompose([...command, 'up', '--detach', '--build'], folder);
    const engine = await dockerEngine();
    const members = await Promise.all(
      Object.entries(system.services).map(([service, port]) => memberOf(engine, project, service, port)),
    );
    await Promise.all(members.map((member) => isReady(member, options)));
    const services = Object.fromEntries(members.map(({ name, address }) => [name, [address]]));
    const endpoints = members.slice(-1).map(({ address }) => address);
    const found = { kind: 'external', protocol: 'windtunnel', services, endpoints, httpEndpoints: endpoints, members } as const;
    const cluster = new ComposeFileSystem({ ...options, system: found }, engine, remove);
    return { cluster: await startedOrStopped(cluster, () => cluster.find()), system: found };
  } catch (error) {
    await remove();
    throw error;
  }
}

class ComposeFileSystem extends ExternalSystem {
  readonly #remove: () => Promise<void>;

  constructor(options: ExternalSystemOptions, engine: ContainerRuntimeClient, remove: () => Promise<void>) {
    super(options, engine);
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
): Promise<ExternalMember> {
  const label = [`com.docker.compose.project=${project}`, `com.docker.compose.service=${service}`];
  const [found, ...others] = await dockerode.listContainers({ all: true, filters: { label } });
  if (found === undefined) throw new LaunchError(`the compose file has no service '${service}', or does not start it`);
  if (others.length > 0)
    throw new LaunchError(`${service} has ${others.length + 1} containers: compose() takes services that have one`);
  const published = found.Ports.find(({ PrivatePort, PublicPort }) => PrivatePort === port && PublicPort !== undefined);
  const [network] = Object.values(found.NetworkSettings.Networks);
  const address = published === undefined ? `${network?.IPAddress}:${port}` : `127.0.0.1:${published.PublicPort}`;
  return { name: service, service, address, control: { kind: 'container', container: found.Id } };
}

async function isReady({ name, address }: ExternalMember, { clock }: ComposeFileOptions): Promise<void> {
  const readiness = new Readiness('tcp', { endpoint: address }, clock);
  const late = new AbortController();
  const cancel = clock.schedule(READY_TIMEOUT_MS, () => late.abort());
  await readiness.wait(late.signal);
  cancel();
  if (late.signal.aborted)
    throw new LaunchError(`${name} was not ready after ${formatDuration(READY_TIMEOUT_MS)}: ${readiness.missing}`);
}
