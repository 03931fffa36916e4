// Refuses a run in which the application on the host, or its callers, could reach the user's own servers.

import { statSync } from 'node:fs';
import { createServer } from 'node:net';
import { resolve } from 'node:path';
import { listen } from '../../../../../runtime/listen.ts';
import { ENGINE_HOST_NAME } from '../../../../../runtime/this-machine.ts';
import { NAMESPACES } from '../../../namespaces/mechanisms.ts';
import { LaunchError } from '../../../running-system.ts';
import { definition } from '../../../services/options.ts';
import { listServerSockets } from '../../../sockets/server-sockets.ts';
import type { ComposeModel, ModelService } from '../model.ts';
import type { ValidComposeFile } from '../options.ts';
import { outlineOf } from '../outline.ts';
import { createHostTest, findMentions } from '../seal/host-uses.ts';
import { describeOutsideSettings } from '../seal/outside-settings.ts';
import type { Neighbour } from '../seal/neighbours.ts';
import { isSamePort, listProjectPorts } from '../seal/port-plan.ts';
import { type ProjectSettings, readSettings } from '../seal/settings.ts';
import { findNamespaceProblem, hasPrivateNetwork } from './namespace.ts';
import { APP } from './options.ts';

export const SHARED_NETWORK = "--app-network shared (in a scenario, network: 'shared' in `app`)";
export const PORT_OPTION = `--port (in a scenario, { ${APP}: { port } })`;

/** Inherited variables that may name a store. The shell has many other addresses, which the application does not use. */
const STORE_VARIABLE = /DATABASE|DATASOURCE|(^|_)DB_|^PG|POSTGRES|MYSQL|MARIADB|MONGO|REDIS|AMQP|BROKER|KAFKA|ELASTIC/i;

/** Call this before anything starts. @throws LaunchError */
export async function checkAppSeal(
  system: ValidComposeFile,
  folder: string,
  model: ComposeModel,
  listNeighbours: () => Promise<readonly Neighbour[]>,
): Promise<void> {
  const {
    app,
    services: { [APP]: ownPort },
  } = system;
  if (app === undefined) return;
  if (statSync(resolve(folder, app.cwd), { throwIfNoEntry: false })?.isDirectory() !== true)
    throw new LaunchError(
      `${APP}: there is no folder ${resolve(folder, app.cwd)} to start in (cwd). Create the folder, or correct \`cwd\``,
    );
  const problem = app.network === 'shared' ? undefined : findNamespaceProblem();
  if (app.network === 'private' && problem !== undefined)
    throw new LaunchError(`${APP} cannot have a private network: ${problem}. Remedy: ${NAMESPACES.remedy}`);
  if (hasPrivateNetwork(app)) return;

  const subject = `${APP} shares this machine's network${problem === undefined ? '' : ` (${problem})`}`;
  if (ownPort === undefined)
    throw new LaunchError(`${subject}, so the run must know its port in advance. Name it with ${PORT_OPTION}`);
  const sockets = listServerSockets();
  const neighbours = await listNeighbours();
  for (const port of listProjectPorts(model, new Map(Object.keys(model.services ?? {}).map((name) => [name, []])), neighbours)) {
    const { published, protocol, service } = port;
    const container = neighbours.find(({ ports }) => ports.some((other) => isSamePort(port, other)));
    const holder = container && `the container ${container.name}`;
    const isHeld = protocol === 'tcp' && (await isInUse(Number(published)));
    const socket = sockets.find(
      (path) => path.endsWith(`/.s.PGSQL.${published}`) || (published === '3306' && /mysqld?\.sock$/.test(path)),
    );
    const other = holder ?? (isHeld ? 'the program that listens there' : socket && `the server at ${socket}`);
    if (other !== undefined)
      throw new LaunchError(
        `${subject}, so at the port ${published} it would reach ${other}, and not the run's ${service}. Stop that server for the run`,
      );
  }
  if (await isInUse(ownPort))
    throw new LaunchError(
      `${subject}, where its port ${ownPort} is in use. Stop the program that listens there, because it would get the load`,
    );
}

/** Tries each address, because macOS lets a program listen on the loopback while another one listens on all addresses. */
async function isInUse(port: number): Promise<boolean> {
  for (const host of ['127.0.0.1', '::1', '0.0.0.0', '::']) {
    const server = createServer((socket) => socket.destroy());
    const outcome = await listen(server, port, host).catch((error: NodeJS.ErrnoException) => error.code);
    if (outcome === 'EADDRINUSE') return true;
    await new Promise((closed) => server.close(closed));
  }
  return false;
}

/** @param port the application's port in its private network, which containers cannot reach @throws LaunchError */
export function refuseContainerCallers(settings: ProjectSettings, port: number): void {
  const isHost = createHostTest();
  for (const [service, own] of settings) {
    const use = findMentions(own, (host) => isHost(host) || ENGINE_HOST_NAME.test(host)).find((each) => each.port === port);
    if (use !== undefined)
      throw new LaunchError(
        `${service} connects to the port ${port} of this machine (${use.cause}), but ${APP} listens in a private network. Use ${SHARED_NETWORK}, or --without ${service}`,
      );
  }
}

/** Returns a note if the application shares this machine's network, and has settings that point outside the project. */
export function describeAppRisks(system: ValidComposeFile, folder: string, model: ComposeModel): string[] {
  if (system.app === undefined || hasPrivateNetwork(system.app)) return [];
  const directory = resolve(folder, system.app.cwd);
  // The application has the reach of a container on the host's network that is built from its folder.
  const service: ModelService = {
    network_mode: 'host',
    command: system.app.command,
    build: { context: directory },
    environment: Object.fromEntries(Object.entries(process.env).filter(([name]) => STORE_VARIABLE.test(name))),
  };
  const alone = { services: { [APP]: service } };
  const own = readSettings({ model: alone, directory }, outlineOf(alone, system[definition]));
  const port = system.services[APP] ?? 0;
  const ports = [`${port}:${port}`, ...Object.values(model.services ?? {}).flatMap((each) => each.ports ?? [])];
  return describeOutsideSettings({ services: { [APP]: service, project: { ports } } }, new Map([...own, ['project', []]]));
}
