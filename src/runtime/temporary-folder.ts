// Temporary folders. A killed process cannot remove its folders. So each folder's name records the process that owns it, and a
// later process can find abandoned folders.

import { mkdtempSync, readdirSync, realpathSync } from 'node:fs';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';
import { isRunning, processNamespace, startTimeOf } from './process-identity.ts';

const NAME = /^windtunnel-[a-z-]+-(\d+)-(\d+)-(\w*)-[A-Za-z0-9]{6}$/;

/** Folder names include the host and the PID namespace, because containers may share a temporary folder, but not process ids. */
const PLACE = `${hostname().replaceAll(/\W/g, '_')}_${processNamespace()}`;

/** Creates a temporary folder, and returns its real path, as Node uses for modules. `purpose` must be in lower case. */
export function makeTemporaryFolder(purpose: string, parent = tmpdir()): string {
  const owner = `${process.pid}-${startTimeOf(process.pid) ?? 0}-${PLACE}`;
  return realpathSync(mkdtempSync(join(parent, `windtunnel-${purpose}-${owner}-`)));
}

/** Folders of this host whose process has ended. */
export function abandonedFolders(): string[] {
  return readdirSync(tmpdir())
    .filter(isAbandoned)
    .map((name) => join(tmpdir(), name));
}

/** Whether `makeTemporaryFolder` gave this name to a process of this host that has ended. */
export function isAbandoned(name: string): boolean {
  const [, pid, startTime, place] = NAME.exec(name) ?? [];
  return place === PLACE && !isRunning(Number(pid), Number(startTime));
}
