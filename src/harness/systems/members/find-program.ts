// Finds programs as a shell does, and also in folders that distributions keep off PATH.

import { accessSync, constants, globSync, statSync } from 'node:fs';
import { delimiter, resolve } from 'node:path';

/** Folders that are often not on PATH: Debian's versions of PostgreSQL, and servers that only root has on its PATH. */
const HIDDEN = ['/usr/lib/postgresql/*/bin', '/usr/sbin', '/usr/local/sbin', '/sbin'];

/** Appends the `HIDDEN` folders to a PATH, newest versions first. */
export function widened(path = ''): string {
  const hidden = HIDDEN.flatMap((pattern) => globSync(pattern).sort((a, b) => b.localeCompare(a, 'en', { numeric: true })));
  return [path, ...hidden].filter((each) => each !== '').join(delimiter);
}

/** Finds a program on `path`. A name with a '/' is a path, relative to `folder`. */
export function findProgram(program: string, path: string, folder: string): string | undefined {
  if (program.includes('/')) return [resolve(folder, program)].find(isProgram);
  return path
    .split(delimiter)
    .map((each) => resolve(folder, each, program))
    .find(isProgram);
}

function isProgram(path: string): boolean {
  try {
    accessSync(path, constants.X_OK);
    return statSync(path).isFile();
  } catch {
    return false;
  }
}
