// Finds the files and servers that members use outside their run. Two runs of such a system would disturb each other.

import { constants, readdirSync, readFileSync, readlinkSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import { attempt } from '../../../runtime/attempt.ts';
import { realPath } from '../../../runtime/real-path.ts';
import { type Family, membersOfFamily } from '../members/process-family.ts';
import type { RunningSystem } from '../running-system.ts';
import { SocketReader } from './socket-reader.ts';
import { formatEnd } from './socket-tables.ts';

const MAX_FINDINGS = 10;
/** Files that hold no state: logs, those of the kernel, and the performance counters of a JVM. */
const HARMLESS = /\.log$|^\/(dev|proc|sys)\/|\/hsperfdata_/;
/** No member can have this name. */
const HARNESS = 'the harness';

/** Returns a sentence for each use, such as 'db writes to /var/lib/shop.db'. Sees only members that are processes on Linux. */
export function findOutsideUse({ seen = [], files }: Pick<RunningSystem, 'seen' | 'files'>): string[] {
  if (process.platform !== 'linux' || files === undefined) return [];
  const families = seen.flatMap(({ id, family }) => (family === undefined ? [] : [[id, family] as const]));
  const written = families.flatMap(([member, family]) => {
    // The folders of all members lie in one folder of the run.
    const own = `${dirname(realPath(files.folder(member)))}/`;
    return membersOfFamily(family)
      .flatMap(listWritableFiles)
      .filter((path) => !path.startsWith(own) && !HARMLESS.test(path))
      .map((path) => `${member} writes to ${path}`);
  });
  const connected = attempt(() => listOutsideConnections(Object.fromEntries(families))) ?? [];
  return [...new Set([...written, ...connected])].slice(0, MAX_FINDINGS);
}

export function listWritableFiles(pid: number): string[] {
  return (attempt(() => readdirSync(`/proc/${pid}/fd`)) ?? []).flatMap(
    (descriptor) =>
      attempt(() => {
        const link = `/proc/${pid}/fd/${descriptor}`;
        const file = statSync(link);
        if (!file.isFile() || file.nlink === 0) return [];
        const [, flags = '0'] = /^flags:\s*(\d+)/m.exec(readFileSync(`/proc/${pid}/fdinfo/${descriptor}`, 'latin1')) ?? [];
        return (Number.parseInt(flags, 8) & (constants.O_WRONLY | constants.O_RDWR)) === 0 ? [] : [readlinkSync(link)];
      }) ?? [],
  );
}

function listOutsideConnections(families: Readonly<Record<string, Family>>): string[] {
  // The harness's family includes the links. It comes first, because the last owner of a socket wins.
  const { ip } = new SocketReader().read({ families: { [HARNESS]: { root: process.pid }, ...families }, load: undefined });
  const sockets = ip.filter(({ protocol }) => protocol === 'TCP');
  const ownPorts = new Set(sockets.filter(({ remote }) => remote === undefined).map(({ local }) => local.port));
  return sockets.flatMap(({ owner, local, remote }) =>
    owner === HARNESS || remote === undefined || ownPorts.has(local.port) || ownPorts.has(remote.port)
      ? []
      : [`${owner} connects to ${formatEnd(remote)}`],
  );
}
