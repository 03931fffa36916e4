// Writes new scenario modules: chooses names and imports, and overwrites nothing.

import { existsSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { basename, dirname, join, relative, resolve, sep } from 'node:path';
import { IS_CHECKOUT, PACKAGE_ROOT, sourcePath } from '../../../runtime/package-files.ts';
import { pathFromModule, realPath } from '../../../runtime/real-path.ts';
import { UsageError } from '../../../runtime/exit-code.ts';
import { asScenarioName } from '../../result/routes/scenario-names.ts';

/** Import path for projects that have installed the package. */
export const PACKAGE = '@windtunnel/harness/scenario';

/**
 * Returns the name of a file's scenario: 'my-first' for 'My first.scenario.ts'.
 * @param command named in error messages
 * @throws UsageError if the file is not a module
 */
export function scenarioNameOf(file: string, command: string): string {
  const match = /^(.+?)(\.scenario)?\.[cm]?[jt]s$/.exec(basename(file));
  if (match === null || /\.d\.[cm]?ts$/.test(file))
    throw new UsageError(`${command} writes a module such as my.scenario.ts, not '${file}'`);
  const name = asScenarioName(match[1] ?? '');
  if (name === '') throw new UsageError(`'${file}' must have a letter or digit in its name: the scenario is named after it`);
  return name;
}

/** Formats a path for `windtunnel run`, which treats a bare name as a built-in scenario. */
export function asArgument(file: string): string {
  return file.includes('/') ? file : `./${file}`;
}

/** Returns the path from which a new module at `file` can import `defineScenario`. */
export function moduleFor(file: string): string {
  // The path of a global installation would hold on this machine only.
  if (!IS_CHECKOUT) return PACKAGE;
  const path = realPath(resolve(file));
  // A module inside Windtunnel's own checkout imports the sources by path, whether or not they have been built.
  const isInside = !relative(PACKAGE_ROOT, path).startsWith('..');
  if (!isInside && isInstalledFor(path)) return PACKAGE;
  const way = pathFromModule(path, sourcePath('harness/scenario/scenario.ts')).split(sep).join('/');
  return way.startsWith('.') ? way : `./${way}`;
}

/**
 * Whether Windtunnel is installed in a node_modules folder above this file. It looks for the folder instead of resolving the
 * import, because in modules that Windtunnel itself loads, the import works without an installation.
 */
export function isInstalledFor(path: string): boolean {
  const folders = createRequire(path).resolve.paths(PACKAGE) ?? [];
  return folders.some((folder) => existsSync(join(folder, dirname(PACKAGE), 'package.json')));
}

/**
 * Returns the file that `init` is to write, the name of its scenario, and the path from which it imports Windtunnel.
 * @param args the arguments that may name it
 * @param stem gives the default name
 * @throws UsageError if the file exists, or is no module
 */
export function chooseNewFile(args: readonly string[], stem: string): { file: string; name: string; module: string } {
  const [file = `${stem}.scenario.ts`, ...more] = args;
  if (more.length > 0) throw new UsageError(`init takes one file, not also '${more.join("', '")}'`);
  const name = scenarioNameOf(file, 'init');
  if (!existsSync(file)) return { file, name, module: moduleFor(file) };
  const how = args.length === 0 ? `, and add it to the command, such as ${stem}-2.scenario.ts` : '';
  throw new UsageError(`${file} exists already; nothing is overwritten: choose another name${how}`);
}

/** @throws UsageError if the file exists or cannot be written */
export async function createFile(file: string, text: string): Promise<void> {
  try {
    await writeFile(resolve(file), text, { flag: 'wx' });
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    if (code === 'EEXIST') throw new UsageError(`${file} exists already; nothing is overwritten: choose another name`);
    if (code === 'ENOENT' || code === 'ENOTDIR')
      throw new UsageError(`there is no folder ${dirname(file)} to write ${basename(file)} into. Create the folder first`);
    throw new UsageError(`cannot write ${file}: ${message}. Choose a path that you can write to`);
  }
}
