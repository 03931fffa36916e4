// The caches of package managers and compilers. A program writes to a private version of them, like to any other folder, and the
// entries that it has added are saved afterwards. So a cache only grows, and a socket in it stays out of reach.

import {
  chmodSync,
  existsSync,
  linkSync,
  lstatSync,
  mkdirSync,
  readdirSync,
  readlinkSync,
  renameSync,
  symlinkSync,
} from 'node:fs';
import { homedir } from 'node:os';
import { dirname, isAbsolute, join } from 'node:path';
import { attempt } from '../../../../runtime/attempt.ts';
import { copyWithTimes } from '../../../../runtime/copy-folder.ts';
import { realPath } from '../../../../runtime/real-path.ts';
import { removeScratchFolder } from './scratch-folder.ts';

/** A lock, or the journal of a database, belongs to the private version of its file. */
const OF_ANOTHER_FILE = /(-wal|-shm|-journal|\.pid)$/;

/** Returns real paths, which need not exist. */
export function listCaches(): string[] {
  const find = (variable: string, ...inHome: string[]): string => process.env[variable] || join(homedir(), ...inHome);
  const cargo = find('CARGO_HOME', '.cargo');
  const gradle = find('GRADLE_USER_HOME', '.gradle');
  const caches = [
    find('XDG_CACHE_HOME', '.cache'),
    find('npm_config_cache', '.npm'),
    join(find('XDG_DATA_HOME', '.local', 'share'), 'pnpm', 'store'),
    find('YARN_CACHE_FOLDER', '.yarn', 'berry', 'cache'),
    find('BUN_INSTALL_CACHE_DIR', '.bun', 'install', 'cache'),
    join(cargo, 'registry'),
    join(cargo, 'git'),
    process.env['GOMODCACHE'] || join(find('GOPATH', 'go'), 'pkg', 'mod'),
    join(homedir(), '.m2', 'repository'),
    join(gradle, 'caches', 'modules-2', 'files-2.1'),
    join(gradle, 'wrapper'),
    find('NUGET_PACKAGES', '.nuget', 'packages'),
    ...['GOCACHE', 'PIP_CACHE_DIR', 'UV_CACHE_DIR'].map((variable) => process.env[variable] ?? ''),
  ];
  return caches.filter((path) => isAbsolute(path)).map(realPath);
}

/**
 * Adds a file or folder to a cache, unless that has it already. A failure only costs a later download, so it is ignored.
 * @param written the private version
 */
export function addToCache(written: string, path: string): void {
  if (OF_ANOTHER_FILE.test(path) || existsSync(path)) return;
  // The user's own tools must not see half of an entry.
  const unfinished = `${path}.windtunnel-${process.pid}`;
  try {
    mkdirSync(dirname(path), { recursive: true });
    linkAll(written, unfinished);
    renameSync(unfinished, path);
  } catch {
    removeScratchFolder(unfinished);
  }
}

/** Leaves out sockets, and the devices with which an overlay marks removed files. */
function linkAll(from: string, to: string): void {
  const stats = lstatSync(from);
  if (stats.isSymbolicLink()) symlinkSync(readlinkSync(from), to);
  else if (stats.isFile()) {
    if (attempt(() => (linkSync(from, to), true)) !== true) copyWithTimes(from, to, stats);
  } else if (stats.isDirectory()) {
    mkdirSync(to);
    for (const name of readdirSync(from)) linkAll(join(from, name), join(to, name));
    chmodSync(to, stats.mode);
  }
}
