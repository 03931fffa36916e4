// Follows the imports of a scenario through the user's modules, up to the packages that they need.

import { existsSync, globSync, realpathSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import { dirname, resolve } from 'node:path';
import { errorMessage } from '../../../runtime/error-message.ts';
import { SOURCE_FOLDER } from '../../../runtime/package-files.ts';
import { readSavedTextSync } from '../../../runtime/saved-text.ts';
import { compileTypeScript } from '../../../runtime/typescript.ts';
import { isUserFile, loadedUserModules, resolveImport, specifiersImportedBy } from '../../../runtime/user-modules.ts';
import { findPackage, type InstalledPackage, OUR_NAME, packageNameOf } from './installed-packages.ts';
import { type WrittenImport, writtenImports } from './written-imports.ts';

export interface ImportedPackage extends InstalledPackage {
  /** The first module that imports the package. */
  readonly importer: string;
  /** The specifiers by which the package is imported: 'pg', 'lodash/fp.js'. */
  readonly specifiers: readonly string[];
  /** Whether the package is reached through static imports alone. If not, the package may never be needed. */
  readonly isEager: boolean;
}

/** An import that cannot be followed. */
export interface LooseEnd {
  readonly importer: string;
  /** Text that follows the importer's name: "imports 'pg', which is not installed". */
  readonly problem: string;
  /** Whether this import keeps the scenario from loading. */
  readonly isFatal: boolean;
}

export interface UserImports {
  /** Paths of the user's modules, with those of linked packages. */
  readonly modules: readonly string[];
  readonly packages: readonly ImportedPackage[];
  readonly looseEnds: readonly LooseEnd[];
}

/**
 * Follows the imports of these modules, and of all users' modules that this process has loaded.
 * @param entries paths of the scenarios' modules
 * @throws PackagingError
 */
export function userImports(entries: readonly string[]): UserImports {
  /** Whether static imports lead to each module. */
  const modules = new Map<string, boolean>();
  const packages = new Map<string, ImportedPackage>();
  const looseEnds = new Map<string, LooseEnd>();
  const note = (end: LooseEnd) => looseEnds.set(`${end.importer} ${end.problem}`, end);

  const follow = (importer: string, written: WrittenImport, isEager: boolean): void => {
    const { specifier, kind, isComputed } = written;
    if (isBuiltin(specifier) || specifier.startsWith('data:') || packageNameOf(specifier) === OUR_NAME) return;
    const files = isComputed ? filesLike(specifier, importer) : [resolveImport(specifier, importer, kind) ?? []].flat();
    const found = packageOf(specifier, importer, files[0]);
    if (found !== undefined) {
      const before = packages.get(found.foundAt) ?? { ...found, importer, specifiers: [], isEager };
      const specifiers = [...new Set([...before.specifiers, ...(packageNameOf(specifier) && !isComputed ? [specifier] : [])])];
      packages.set(found.foundAt, { ...before, specifiers, isEager: isEager || before.isEager });
    } else if (files.length === 0) note({ importer, problem: problemOf(written), isFatal: isEager });
    for (const file of files.filter(isUserFile)) visit(file, isEager);
  };

  const visit = (path: string, isEager: boolean): void => {
    if (modules.has(path) && (modules.get(path) === true || !isEager)) return;
    modules.set(path, isEager);
    let written: WrittenImport[] = [];
    try {
      written = importsIn(path);
    } catch (error) {
      note({ importer: path, problem: `cannot be read: ${errorMessage(error)}`, isFatal: false });
    }
    for (const each of written) follow(path, each, isEager && each.kind === 'static');
    // Also follow the imports that this module has already made, because they reveal what its computed imports resolve to.
    for (const [specifier, kind] of specifiersImportedBy(path)) follow(path, { specifier, kind, isComputed: false }, false);
  };

  for (const entry of entries.map((path) => realpathSync(path)).filter(isUserFile)) visit(entry, true);
  for (const loaded of loadedUserModules().filter((path) => existsSync(path))) visit(loaded, false);
  return { modules: [...modules.keys()], packages: [...packages.values()], looseEnds: [...looseEnds.values()] };
}

function importsIn(path: string): WrittenImport[] {
  if (!/\.[cm]?[jt]s$/.test(path)) return [];
  const text = readSavedTextSync(path);
  return writtenImports(path.endsWith('ts') ? compileTypeScript(text, path, true).code : text);
}

/** Returns the modules that a computed import such as './steps/*.js' may match. The pattern must have a file extension. */
function filesLike(pattern: string, importer: string): string[] {
  if (!/^\.\.?\/.*\.([cm]?[jt]s|json)$/.test(pattern) || /^(\.\.?\/)+\*\.json$/.test(pattern)) return [];
  const withSources = pattern.replaceAll(/\*+/g, '*').replace(/\.([cm]?)js$/, '.$1[jt]s');
  return globSync(withSources, { cwd: dirname(importer) })
    .filter((path) => !/\.(d|test|spec)\.\w+$/.test(path))
    .map((path) => resolve(dirname(importer), path));
}

/** Returns the installed package that an import refers to, if any. @param file the file that the import resolves to, if known */
function packageOf(specifier: string, importer: string, file: string | undefined): InstalledPackage | undefined {
  if (file?.startsWith(SOURCE_FOLDER)) return undefined;
  // For an alias such as '#db', the package's name appears only in the path that the alias resolves to.
  const names = [specifier, ...(file === undefined || isUserFile(file) ? [] : file.split('/node_modules/').slice(-1))];
  return names
    .flatMap((name) => packageNameOf(name) ?? [])
    .flatMap((name) => findPackage(name, dirname(importer)) ?? [])
    .find(({ folder }) => file === undefined || file.startsWith(`${folder}/`));
}

function problemOf({ specifier, isComputed }: WrittenImport): string {
  if (isComputed) return 'imports a module whose name is computed at run time';
  return `imports '${specifier}', which ${packageNameOf(specifier) === undefined ? 'does not exist' : 'is not installed'}`;
}
