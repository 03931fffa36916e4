// Finds the vitest and the configuration that a file would run with.

import { existsSync, readFileSync, realpathSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { attempt } from '../../../../runtime/attempt.ts';

const CONFIGURATIONS = ['vitest.config', 'vite.config', 'vitest.workspace'].flatMap((name) =>
  ['ts', 'mts', 'cts', 'js', 'mjs', 'cjs', 'json'].map((ending) => `${name}.${ending}`),
);

/** The latest major version of vitest that the tests run with. */
export const LATEST_TESTED_MAJOR = 5;

export interface Vitest {
  /** Folder of the package. */
  readonly folder: string;
  readonly major: number;
}

export interface VitestRoot {
  /** Folder in which a user would start vitest. */
  readonly root: string;
  readonly configuration: string | undefined;
  /** Whether a package.json script passes the configuration with --config, so that vitest would not find it by itself. */
  readonly isNamed: boolean;
}

/** Searches node_modules upwards, as Node does. Ignores NODE_PATH, which package managers may point anywhere. */
export function findVitest(from: string): Vitest | undefined {
  const folder = join(from, 'node_modules', 'vitest');
  const { version } = manifestIn(folder);
  if (version !== undefined) return { folder: realpathSync(folder), major: Number.parseInt(version) };
  return dirname(from) === from ? undefined : findVitest(dirname(from));
}

/** Returns a warning if this vitest is newer than the tested ones. */
export function describeUntested({ major }: Vitest): string | undefined {
  if (major <= LATEST_TESTED_MAJOR) return undefined;
  return `vitest ${major} is newer than the versions that Windtunnel is tested with. If benchmarks fail or are missing, update Windtunnel or use vitest ${LATEST_TESTED_MAJOR}`;
}

/** The nearest folder with a configuration, from `folder` up to `project`; else `project`. */
export function findRoot(project: string, folder: string): VitestRoot {
  const scripts = Object.values(manifestIn(folder).scripts ?? {});
  const named = scripts
    .map((script) => /\bvitest bench\b[^&|;]*?\s(?:--config|-c)[ =]["']?([^\s"']+)/.exec(script)?.[1])
    .find(Boolean);
  if (named !== undefined) return { root: folder, configuration: resolve(folder, named), isNamed: true };
  const configuration = CONFIGURATIONS.map((name) => join(folder, name)).find(existsSync);
  const isLast = configuration !== undefined || folder === project || !folder.startsWith(project);
  return isLast ? { root: folder, configuration, isNamed: false } : findRoot(project, dirname(folder));
}

/**
 * Chooses the vitest and the root for the files of a folder. A configuration is written for the vitest beside it, so that one
 * runs it. A package whose own vitest has the other interface for benchmarks runs by itself, without that configuration.
 */
export function chooseVitest(project: string, folder: string): VitestRoot & { readonly vitest: Vitest | undefined } {
  const root = findRoot(project, folder);
  const own = findVitest(folder);
  const ofRoot = findVitest(root.root);
  if (own === undefined || ofRoot === undefined) return { ...root, vitest: own };
  if (own.major >= 5 === ofRoot.major >= 5) return { ...root, vitest: root.configuration === undefined ? own : ofRoot };
  let owner = folder;
  while (!existsSync(join(owner, 'node_modules', 'vitest'))) owner = dirname(owner);
  return { root: owner, configuration: undefined, isNamed: false, vitest: own };
}

/** URL of an entry such as './node' in the exports of vitest. */
export function entryOf({ folder }: Vitest, name: string): string {
  let target = manifestIn(folder).exports?.[name];
  while (typeof target === 'object') target = target['import'] ?? target['default'];
  if (target === undefined)
    throw new Error(
      `the vitest in ${folder} is not supported: it lacks vitest${name.slice(1)}. Reinstall vitest, or update Windtunnel`,
    );
  return pathToFileURL(join(folder, target)).href;
}

type Target = string | { readonly [condition: string]: Target | undefined };

interface Manifest {
  readonly version?: string;
  readonly scripts?: Readonly<Record<string, string>>;
  readonly exports?: Readonly<Record<string, Target>>;
}

function manifestIn(folder: string): Manifest {
  return attempt(() => JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')) as Manifest) ?? {};
}
