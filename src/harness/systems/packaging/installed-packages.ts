// Finds packages as Node does, whichever tool has installed them, and lists their files.

import { existsSync, globSync, readdirSync, realpathSync, statSync } from 'node:fs';
import { basename, dirname, join, relative, sep } from 'node:path';
import { ExpectedError } from '../../../runtime/exit-code.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import { readSavedTextSync } from '../../../runtime/saved-text.ts';

/** An import cannot be followed, or an image cannot be built. */
export class PackagingError extends ExpectedError {
  override readonly name = 'PackagingError';
}

type Ranges = Readonly<Record<string, string>>;

/** The fields of a package.json that list the package's files and requirements. */
export interface Manifest {
  readonly version?: string;
  readonly files?: readonly string[];
  readonly os?: readonly string[];
  readonly cpu?: readonly string[];
  readonly dependencies?: Ranges;
  readonly optionalDependencies?: Ranges;
  readonly peerDependencies?: Ranges;
}

export interface InstalledPackage {
  /** Name under which it is imported. With an alias, its package.json has another one. */
  readonly name: string;
  readonly version: string;
  /** Path at which the importer finds the package: FOLDER/node_modules/NAME, which may be a symbolic link. */
  readonly foundAt: string;
  /** The package's real folder, with symbolic links resolved. */
  readonly folder: string;
  /** Whether the package is one of the user's folders, such as a workspace, to which node_modules only links. */
  readonly isLinked: boolean;
  readonly manifest: Manifest;
}

export const OUR_NAME = '@windtunnel/harness';

/** Matches files that hold credentials. They are never copied into an image: a package contains such files only by accident. */
const PRIVATE = /^(\.env(\..*|rc)?|\.npmrc|\.yarnrc(\.yml)?|\.netrc|\.git)$/;

/** Returns `folder` and all its ancestors, nearest first. */
export function foldersUp(folder: string): string[] {
  return dirname(folder) === folder ? [folder] : [folder, ...foldersUp(dirname(folder))];
}

/** Resolves a package name as a module in the folder `from` would. @throws PackagingError */
export function findPackage(name: string, from: string): InstalledPackage | undefined {
  const foundAt = foldersUp(from)
    .map((folder) => join(folder, 'node_modules', name))
    .find((path) => existsSync(join(path, 'package.json')));
  return foundAt === undefined ? undefined : packageAt(foundAt, name);
}

/** Reads the package that is installed at `foundAt`. @throws PackagingError */
export function packageAt(foundAt: string, name: string): InstalledPackage {
  const folder = realpathSync(foundAt);
  const manifest = manifestIn(folder);
  const isLinked = !folder.split(sep).includes('node_modules');
  return { name, version: manifest.version ?? '0.0.0', foundAt, folder, isLinked, manifest };
}

function manifestIn(folder: string): Manifest {
  const path = join(folder, 'package.json');
  try {
    return JSON.parse(readSavedTextSync(path)) as Manifest;
  } catch (error) {
    throw new PackagingError(
      `${path} cannot be read: ${errorMessage(error)}. Correct that file, or install the project's packages again`,
      { cause: error },
    );
  }
}

/**
 * Returns 'a' for 'a/b', and '@scope/a' for '@scope/a/b'. Undefined for paths, URLs and '#name'.
 */
export function packageNameOf(specifier: string): string | undefined {
  return /^(@[^/:*]+\/)?[^./#@:*][^/:*]*(?=\/|$)/.exec(specifier)?.[0];
}

/**
 * Returns a package's dependencies, plus its installed peer and optional dependencies.
 * @throws PackagingError if a dependency is missing
 */
export function dependenciesOf({ name: owner, folder, manifest }: InstalledPackage): InstalledPackage[] {
  const mayLack = { ...manifest.optionalDependencies, ...manifest.peerDependencies };
  return Object.keys({ ...manifest.dependencies, ...mayLack }).flatMap((name) => {
    const found = findPackage(name, folder);
    if (found === undefined && !Object.hasOwn(mayLack, name))
      throw new PackagingError(
        `the package ${owner} needs ${name}, which is not installed: install the project's packages again`,
      );
    return found ?? [];
  });
}

/**
 * Returns the paths of a package's files, relative to its folder. A linked folder may hold anything, so only its code and the
 * files that it would publish count.
 */
export function filesOf(found: InstalledPackage): string[] {
  if (!found.isLinked) return filesBelow(found.folder);
  const code = filesBelow(found.folder).filter((path) => /^package\.json$|\.([cm]?js|node|wasm)$/.test(path));
  return [...new Set([...code, ...publishedFiles(found)])];
}

/** Returns the paths that `files` in a package's package.json matches, relative to its folder. */
export function publishedFiles({ folder, manifest: { files = [] } }: InstalledPackage): string[] {
  const matching = (patterns: readonly string[]) => {
    const inside = patterns.map((pattern) => pattern.replace(/^!?\/?/, ''));
    return new Set(
      globSync(
        inside.flatMap((pattern) => [pattern, join(pattern, '**')]),
        { cwd: folder },
      ),
    );
  };
  if (files.length === 0) return [];
  const named = matching(files.filter((pattern) => !pattern.startsWith('!')));
  const excluded = matching(files.filter((pattern) => pattern.startsWith('!')));
  return filesBelow(folder).filter((path) => named.has(path) && !excluded.has(path));
}

/** Returns the sorted relative paths of all files. Skips the folder's own node_modules, and links that lead out of it. */
export function filesBelow(root: string): string[] {
  const walk = (folder: string): string[] =>
    readdirSync(join(root, folder), { withFileTypes: true }).flatMap((entry) => {
      const path = join(folder, entry.name);
      if (path === 'node_modules' || PRIVATE.test(entry.name)) return [];
      if (entry.isDirectory()) return walk(path);
      return entry.isFile() || (entry.isSymbolicLink() && isFileIn(root, join(root, path))) ? [path] : [];
    });
  return walk('').sort();
}

function isFileIn(root: string, link: string): boolean {
  if (!existsSync(link) || !statSync(link).isFile()) return false;
  const target = realpathSync(link);
  return !relative(root, target).startsWith('..') && !PRIVATE.test(basename(target));
}
