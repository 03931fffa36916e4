// Refuses a run in which the application on the host, or its callers, could reach the user's own servers.

import { statSync } from 'node:fs';
import { createServer } from 'node:net';
import { resolve } from 'node:path';
import { listen } from '../../../../../runtime/listen.ts';
import { ENGINE_HOST_NAME } from '../../../../../runtime/this-machine.ts';
import { NAMESPACES } from '../../../namespaces/mechanisms.ts';
import { LaunchError } from '../../../running-system.ts';
import { findNetworkProblem } from '../../../sandbox/machine-support.ts';
import { listServerSockets } from '../../../sockets/server-sockets.ts';
import type { ComposeModel } from '../model.ts';
import type { ValidComposeFile } from '../options.ts';
import { createHostTest, findMentions } from '../seal/host-uses.ts';
import type { Neighbour } from '../seal/neighbours.ts';
import { isSamePort, listProjectPorts } from '../seal/port-plan.ts';
import type { ProjectSettings } from '../seal/settings.ts';
import { APP, type ValidHostApp } from './options.ts';
import { hasOnlyDependencies } from '../only-dependencies.ts';
import { outlineOf } from '../outline.ts';

export const SHARED_NETWORK = "--app-network shared (in a scenario, network: 'shared' in `app`)";
export const CONNECT_TESTS =
  'The tests must start no server, and must take the address of the application from the variable BASE_URL';
export const PORT_OPTION = `--port (in a scenario, { ${APP}: { port } })`;

export function hasPrivateNetwork({ network }: ValidHostApp): boolean {
  return network === undefined ? findNetworkProblem() === undefined : network === 'private';
}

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
  const problem = app.network === 'shared' ? undefined : findNetworkProblem();
  if (app.network === 'private' && problem !== undefined)
    throw new LaunchError(`${APP} cannot have a private network: ${problem}. Remedy: ${NAMESPACES.remedy}`);
  if (hasPrivateNetwork(app)) return;

  const subject = `${APP} shares this machine's network${problem === undefined ? '' : ` (${problem})`}`;
  const containers = outlineOf(model);
  if (app.command === undefined && (containers.length === 0 || hasOnlyDependencies(containers)))
    throw new LaunchError(
      `the tests share this machine's network${problem === undefined ? '' : ` (${problem})`}, so a server that they start cannot be watched. Let Windtunnel start it, as with --app 'npm start' --port 3000. ${CONNECT_TESTS}`,
    );
  if (app.command !== undefined && ownPort === undefined)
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
  if (app.command !== undefined && ownPort !== undefined && (await isInUse(ownPort)))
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
