// Finds the folders of the user that a program on this machine must not change, and the paths in them that it must share.

import { existsSync, readdirSync, statSync } from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { attempt } from '../../../runtime/attempt.ts';
import { isWithin, realPath } from '../../../runtime/real-path.ts';
import { findRepositoryRoot } from '../../../runtime/tree-path.ts';
import { findProgram } from '../members/find-program.ts';
import { listServerSockets } from '../sockets/server-sockets.ts';

/**
 * Returns the real path of the project that has `folder`: its git checkout, or else the outermost of `candidates` around it.
 */
export function findProjectRoot(folder: string, candidates: readonly string[]): string {
  const real = realPath(folder);
  const isProject = (path: string | undefined): boolean => path !== undefined && isWithin(path, real) && !isGeneral(path);
  const outermostFirst = candidates.map((path) => realPath(resolve(path))).toSorted((a, b) => a.length - b.length);
  return [findRepositoryRoot(real), ...outermostFirst].find(isProject) ?? real;
}

/** A home folder is no project, although some people keep theirs in git. */
function isGeneral(folder: string): boolean {
  return isWithin(folder, realPath(homedir())) || folder === realPath(tmpdir());
}

/** Returns the user's own folders to which links at the top of a project lead, such as a shared node_modules or uploads. */
export function listLinkedFolders(root: string): string[] {
  const links = readdirSync(root, { withFileTypes: true }).filter((entry) => entry.isSymbolicLink());
  return links
    .map(({ name }) => realPath(join(root, name)))
    .filter((path) => {
      const stats = attempt(() => statSync(path));
      return stats?.isDirectory() === true && stats.uid === process.getuid?.() && !isGeneral(path) && !isWithin(path, root);
    });
}

/** Returns the real paths of the active environments of venv and conda. */
export function listPythonEnvironments(): string[] {
  const { VIRTUAL_ENV: venv, CONDA_PREFIX: conda, PATH: path = '' } = process.env;
  const python = findProgram('python', path, process.cwd());
  return [venv, conda, python && dirname(dirname(python))].flatMap((folder) =>
    folder && (isVirtualEnvironment(folder) || existsSync(join(folder, 'conda-meta'))) ? realPath(folder) : [],
  );
}

export function isVirtualEnvironment(folder: string): boolean {
  return existsSync(join(folder, 'pyvenv.cfg'));
}

/** Returns the paths below `folders` that must stay the real ones: the temporary folder, the sockets of servers, and `more`. */
export function listSharedPaths(folders: readonly string[], more: readonly string[] = []): string[] {
  const paths = [realPath(tmpdir()), ...listServerSockets(), ...more].filter((path) => existsSync(path));
  return keepOutermost(paths.filter((path) => folders.some((folder) => folder !== path && isWithin(folder, path))));
}

export function keepOutermost(paths: readonly string[]): string[] {
  return [...new Set(paths)].filter((path) => !paths.some((other) => other !== path && isWithin(other, path)));
}

/** Drops the folders that another one covers. The temporary folder is shared, so no folder around it covers what is in it. */
export function dropCovered(folders: readonly string[]): string[] {
  const temporary = realPath(tmpdir());
  return [...Map.groupBy(folders, (folder) => isWithin(temporary, folder)).values()].flatMap(keepOutermost);
}
