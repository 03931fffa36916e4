// Finds the folders of the user that a program on this machine must not change, and the paths in them that it must share.

import { constants, existsSync, readdirSync, statSync } from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { attempt } from '../../../../runtime/attempt.ts';
import { isWithin, realPath } from '../../../../runtime/real-path.ts';
import { findRepositoryRoot } from '../../../../runtime/tree-path.ts';
import { findProgram } from '../../members/find-program.ts';
import { listServerSockets } from '../../sockets/server-sockets.ts';
import { PACKAGE_FOLDER } from './moved-paths.ts';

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

/**
 * Returns the user's own folders and files outside a project to which its links lead, such as a shared node_modules or uploads.
 * @param maxDepth 0 looks only at the project's top folder
 */
export function listLinkedPaths(root: string, maxDepth: number = Infinity): string[] {
  return [...new Set(listLinks(root, maxDepth).map(realPath))].filter((path) => {
    const stats = attempt(() => statSync(path));
    if (stats === undefined || stats.uid !== process.getuid?.()) return false;
    if (isGeneral(path) || isWithin(path, root) || isWithin(root, path)) return false;
    // A program finds its libraries by its real path, so it would not run as a copy.
    return stats.isDirectory() || (stats.isFile() && (stats.mode & constants.S_IXUSR) === 0);
  });
}

/** Leaves out the links in folders of packages, which lead to stores and interpreters. */
function listLinks(folder: string, maxDepth: number): string[] {
  const links: string[] = [];
  for (const entry of attempt(() => readdirSync(folder, { withFileTypes: true })) ?? []) {
    const path = join(folder, entry.name);
    if (entry.isSymbolicLink()) links.push(path);
    if (!entry.isDirectory() || maxDepth === 0 || PACKAGE_FOLDER.test(`/${entry.name}`) || isVirtualEnvironment(path)) continue;
    links.push(...listLinks(path, maxDepth - 1));
  }
  return links;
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
