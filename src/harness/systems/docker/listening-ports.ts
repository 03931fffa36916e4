// Finds the TCP ports on which a container listens, for a service whose file and image name none.

import { readFile } from 'node:fs/promises';
import type { ContainerRuntimeClient } from 'testcontainers';
import { FIRST_EPHEMERAL_PORT, parseListeners, readTcpTables } from './links/listeners.ts';

const TABLES = ['tcp', 'tcp6'];

/** Returns the fixed ports that other containers can connect to. Resolves with undefined if they cannot be read. */
export async function listeningPortsOf(engine: ContainerRuntimeClient, id: string): Promise<number[] | undefined> {
  const tables = await readTables(engine, id).catch(() => '');
  if (!tables.includes('local_address')) return undefined;
  // A port that Linux has chosen may differ after a restart.
  return parseListeners(tables, 'TCP')
    .map(({ port }) => port)
    .filter((port) => port < FIRST_EPHEMERAL_PORT);
}

/** Returns the folder in this machine's /proc of a container's first process. Undefined if the container runs elsewhere. */
export async function localProcessOf({
  Id: id,
  State: state,
}: {
  Id: string;
  State: { Pid: number };
}): Promise<string | undefined> {
  const folder = `/proc/${state.Pid}`;
  // The containers of a rootless engine may have no cgroup, but the engine mounts files from a folder that is named after them.
  for (const name of ['cgroup', 'mountinfo']) if ((await readOrEmpty(`${folder}/${name}`)).includes(id)) return folder;
  return undefined;
}

function readOrEmpty(path: string): Promise<string> {
  return readFile(path, 'utf8').catch(() => '');
}

/** Reads this machine's /proc if the container runs here, because many images have no `cat`. */
async function readTables(engine: ContainerRuntimeClient, id: string): Promise<string> {
  const container = engine.container.getById(id);
  const facts = await container.inspect();
  // A shared network has the ports of other programs too.
  if (/^(host$|container:)/.test(facts.HostConfig.NetworkMode ?? '')) return '';
  const folder = await localProcessOf(facts);
  if (folder !== undefined) return (await readTcpTables(folder)).join('');
  return (await engine.container.exec(container, ['cat', ...TABLES.map((table) => `/proc/net/${table}`)])).output;
}
