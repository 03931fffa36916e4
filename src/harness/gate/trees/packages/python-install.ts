// Installs the Python packages that one side's manifests and lock files ask for, and checks the versions afterwards.

import { existsSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { parse } from 'smol-toml';
import { errorMessage } from '../../../../runtime/error-message.ts';
import { readSavedText } from '../../../../runtime/saved-text.ts';
import { TreeError } from '../run-in-tree.ts';
import { findOwner } from './changed-manifests.ts';
import { PythonEnvironment } from './python-environment.ts';
import { normaliseName, type PythonManifest } from './python-manifests.ts';

export interface SideManifest {
  /** Relative to the tree. */
  readonly file: string;
  readonly own: PythonManifest;
  readonly other: PythonManifest;
}

interface LockTool {
  readonly name: string;
  readonly manifest: string;
  readonly lockFile: string;
  readonly install: readonly string[];
  /** Further arguments, without and with the packages for development. */
  readonly production: readonly string[];
  readonly development?: readonly string[];
}

const POETRY: LockTool = {
  name: 'poetry',
  manifest: 'pyproject.toml',
  lockFile: 'poetry.lock',
  install: ['install', '--no-root', '--no-interaction'],
  production: ['--only', 'main'],
};
const PIPENV: LockTool = {
  name: 'pipenv',
  manifest: 'Pipfile',
  lockFile: 'Pipfile.lock',
  install: ['sync'],
  production: [],
  development: ['--dev'],
};
const LOCK_TOOLS: readonly LockTool[] = [
  {
    name: 'uv',
    manifest: 'pyproject.toml',
    lockFile: 'uv.lock',
    install: ['sync', '--frozen', '--inexact', '--no-install-project'],
    production: ['--no-dev'],
  },
  POETRY,
  { name: 'pdm', manifest: 'pyproject.toml', lockFile: 'pdm.lock', install: ['sync', '--no-self'], production: ['--prod'] },
  PIPENV,
];

const FOR_DEVELOPMENT = /(^|[_.-])(dev(elop(ment)?)?|test(s|ing)?|typing)[_.-]/;

interface Pyproject {
  readonly project?: {
    readonly dependencies?: readonly string[];
    readonly 'optional-dependencies'?: Readonly<Record<string, readonly string[]>>;
    readonly dynamic?: readonly string[];
  };
  /** An item that is no string includes another group. */
  readonly 'dependency-groups'?: Readonly<Record<string, readonly unknown[]>>;
  readonly tool?: { readonly poetry?: { readonly dependencies?: object } };
}

/**
 * Makes the environment of a side, and returns the versions of its packages.
 * @param needs a benchmark's runner is a package for development. A service takes such packages from the active environment
 * @throws TreeError if an install fails, or if a package whose pin differs between the sides has another version afterwards
 */
export async function installPython(
  tree: string,
  manifests: readonly SideManifest[],
  needs: 'production' | 'development',
  signal: AbortSignal,
): Promise<Map<string, string>> {
  const environment = new PythonEnvironment(tree, signal);
  await environment.create();
  const locked = new Map<string, LockTool>();
  const unlocked: SideManifest[] = [];
  for (const manifest of manifests.filter(({ file }) => existsSync(join(tree, file)))) {
    const tool = await findLockTool(join(tree, manifest.file));
    if (tool === undefined) unlocked.push(manifest);
    else locked.set(join(tree, dirname(manifest.file)), tool);
  }
  try {
    for (const [folder, tool] of locked)
      await environment.runInstaller(tool.name, [...tool.install, ...(tool[needs] ?? [])], folder);
  } finally {
    // After a failure, the gate still measures what the commits' own code changes.
    await environment.inheritActive();
  }
  for (const manifest of unlocked) {
    const args = await choosePipArguments(join(tree, manifest.file), manifest, environment);
    if (args.length > 0) await environment.pipInstall(args, join(tree, findOwner(manifest.file)));
  }
  // Whole groups of optional packages can be huge or conflict, so only those are installed that the sides pin differently.
  const inherited = listWrongVersions(manifests, await environment.listVersions());
  if (locked.size > 0 && inherited.length > 0)
    await environment.pipInstall(['--', ...inherited.map(({ name, allowed }) => `${name}==${allowed.at(-1)}`)], tree);
  const versions = await environment.listVersions();
  const [wrong] = listWrongVersions(manifests, versions);
  if (wrong !== undefined)
    throw new TreeError(
      `${wrong.name} has version ${versions.get(wrong.name)} after the install, and not ${wrong.allowed.join(' or ')}`,
    );
  return versions;
}

async function findLockTool(path: string): Promise<LockTool | undefined> {
  const name = basename(path);
  const tool = LOCK_TOOLS.find(
    ({ manifest, lockFile }) => name === lockFile || (name === manifest && existsSync(join(dirname(path), lockFile))),
  );
  if (tool !== undefined) return tool;
  if (name === PIPENV.manifest) return { ...PIPENV, install: ['install'] };
  if (name !== POETRY.manifest) return undefined;
  const { tool: settings } = await readPyproject(path);
  return settings?.poetry?.dependencies === undefined ? undefined : POETRY;
}

/** @throws TreeError if the file is not TOML */
async function readPyproject(path: string): Promise<Pyproject> {
  try {
    return parse(await readSavedText(path));
  } catch (error) {
    throw new TreeError(`pyproject.toml: ${errorMessage(error)}`);
  }
}

/** Returns the required packages, and the optional ones that only this side lists. */
async function chooseFromPyproject(path: string, { own, other }: SideManifest): Promise<string[]> {
  const { project = {}, 'dependency-groups': groups = {} } = await readPyproject(path);
  const { dependencies = [], 'optional-dependencies': extras = {}, dynamic = [] } = project;
  // Only the build backend knows such dependencies.
  if (dynamic.some((key) => key.includes('dependencies'))) return ['--editable', dirname(path)];
  const lists = ({ entries }: PythonManifest, requirement: string): boolean =>
    entries.some((entry) => entry.startsWith(JSON.stringify(requirement)));
  const optional = [...Object.values(extras), ...Object.values(groups)].flat().filter((each) => typeof each === 'string');
  const wanted = [...dependencies, ...optional.filter((each) => lists(own, each) && !lists(other, each))];
  return wanted.length === 0 ? [] : ['--', ...wanted];
}

async function choosePipArguments(path: string, manifest: SideManifest, environment: PythonEnvironment): Promise<string[]> {
  const name = basename(path);
  if (name.startsWith('setup.')) return ['--editable', dirname(path)];
  if (name === 'pyproject.toml') return chooseFromPyproject(path, manifest);
  const { own, other } = manifest;
  const changed = own.entries.filter((entry) => !other.entries.includes(entry));
  // Options, such as another index or hashes, apply only if pip reads the file itself.
  const isPlain = changed.every((entry) => /^\w/.test(entry)) && !own.entries.some((entry) => /(^|\s)-[^r]/.test(entry));
  if (FOR_DEVELOPMENT.test(name) && isPlain && !name.includes('constraints'))
    return changed.length === 0 ? [] : ['--', ...changed];
  if (!name.includes('constraints')) return ['--requirement', path];
  // Constraints install nothing by themselves, so they are applied to the packages that are present.
  const present = await environment.listVersions();
  const names = own.entries
    .flatMap((entry) => /^\w[\w.-]*/.exec(entry)?.[0] ?? [])
    .filter((each) => present.has(normaliseName(each)));
  return names.length === 0 ? [] : ['--constraint', path, ...names];
}

function listWrongVersions(
  manifests: readonly SideManifest[],
  versions: ReadonlyMap<string, string>,
): { readonly name: string; readonly allowed: readonly string[] }[] {
  // Versions such as 2.0, 2.0.0 and 2.0+cpu satisfy the same pin.
  const release = (version: string): string => version.replace(/(\.0+)*(\+.*)?$/, '').replaceAll(/\b0+(?=\d)/g, '');
  return manifests.flatMap(({ own, other }) =>
    [...own.pins].flatMap(([name, allowed]) => {
      const found = versions.get(name);
      const isChanged = allowed.join() !== other.pins.get(name)?.join();
      return found !== undefined && isChanged && !allowed.map(release).includes(release(found)) ? { name, allowed } : [];
    }),
  );
}
