// Gives a temporary checkout (tree) of a commit its own programs. npx and `npm run` put node_modules/.bin of the user's checkout on
// the PATH, so both sides of a gate would run the same programs.

import { existsSync, globSync } from 'node:fs';
import { delimiter, dirname, isAbsolute, join, relative, resolve, sep } from 'node:path';
import { realPath } from './real-path.ts';

/** Environment variable with the root of the user's checkout. It is set during a gate, for the systems that scenarios start. */
export const GATED_CHECKOUT = 'WINDTUNNEL_GATED_CHECKOUT';

const PACKAGE_PROGRAMS = `${sep}node_modules${sep}.bin`;

/**
 * Returns the PATH with the checkout's folders replaced by those of the tree. A folder that the tree lacks stays, such as an
 * ignored .venv/bin, unless it is a node_modules/.bin.
 * @param folder any folder of the tree
 * @param checkout root of the user's checkout; undefined leaves the PATH as it is
 */
export function pathForTree(folder: string, checkout: string | undefined, path = process.env['PATH']): string | undefined {
  const tree = findRepositoryRoot(folder);
  if (checkout === undefined || tree === undefined || path === undefined) return path;
  const replace = (entry: string): string => {
    if (!isAbsolute(entry)) return entry;
    const inner = [entry, realPath(entry)].map((each) => relative(checkout, each)).find((each) => each.split(sep)[0] !== '..');
    if (inner === undefined) return entry;
    const own = join(tree, inner);
    return own.endsWith(PACKAGE_PROGRAMS) || existsSync(own) ? own : entry;
  };
  return path.split(delimiter).map(replace).join(delimiter);
}

/** Returns the folder of a tree's own Python environment, which need not exist. It lies outside, so that no build copies it. */
export function pythonFolder(tree: string): string {
  return `${resolve(tree)}-python`;
}

export function findSitePackages(tree: string): string | undefined {
  const cwd = realPath(pythonFolder(tree));
  return globSync('lib/*/site-packages', { cwd }).map((path) => join(cwd, path))[0];
}

/**
 * Returns the variables with which a program in a tree uses that tree's own code and packages. Undefined values must be unset.
 * @param folder any folder of the tree
 * @param checkout root of the user's checkout; undefined outside a gate, which changes nothing
 * @param serviceFolder the folder in which a service starts; undefined for a command
 */
export function environmentForTree(
  folder: string,
  checkout: string | undefined,
  serviceFolder?: string,
): Record<string, string | undefined> {
  const path = pathForTree(folder, checkout);
  if (checkout === undefined) return { PATH: path };
  const tree = findRepositoryRoot(folder) ?? folder;
  const [python, packages] = [realPath(pythonFolder(tree)), findSitePackages(tree)];
  const project = findPythonProject(serviceFolder ?? folder, tree);
  // Many services import src/ as a package. On the path, its modules such as logging.py would hide those of Python.
  const isPackage = serviceFolder !== undefined && project !== undefined && globSync('src/*.py', { cwd: project }).length > 0;
  const sources = isPackage ? undefined : project && join(project, 'src');
  const joinPaths = (...paths: (string | undefined)[]) => paths.filter(Boolean).join(delimiter) || undefined;
  return {
    // On Linux, uv would make hard links to its cache, which the user's own environment shares.
    UV_LINK_MODE: process.platform === 'darwin' ? 'clone' : 'copy',
    // With these, one side would reuse what cargo or uv has made for the other.
    CARGO_TARGET_DIR: undefined,
    CARGO_BUILD_TARGET_DIR: undefined,
    UV_PROJECT_ENVIRONMENT: undefined,
    // `pnpm run` would remove and install again the packages that the tree got from another folder.
    pnpm_config_verify_deps_before_run: 'false',
    PATH: joinPaths(packages && join(python, 'bin'), path),
    // After `pip install -e .`, Python would import the checkout. The packages are for an interpreter that is named by its path.
    PYTHONPATH: joinPaths(sources, project, process.env['PYTHONPATH'], packages),
    ...(packages !== undefined && { VIRTUAL_ENV: python, UV_PROJECT_ENVIRONMENT: python, UV_SYSTEM_PYTHON: undefined }),
  };
}

function findPythonProject(folder: string, tree: string): string | undefined {
  if (relative(tree, folder).split(sep)[0] === '..') return undefined;
  if (['pyproject.toml', 'setup.py', 'setup.cfg'].some((file) => existsSync(join(folder, file)))) return folder;
  return relative(tree, folder) === '' ? undefined : findPythonProject(dirname(folder), tree);
}

export function findRepositoryRoot(folder: string): string | undefined {
  if (existsSync(join(folder, '.git'))) return folder;
  return dirname(folder) === folder ? undefined : findRepositoryRoot(dirname(folder));
}
