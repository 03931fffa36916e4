// Installs the Python packages that one side's manifests and lock files ask for, and checks the versions afterwards.

import { existsSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { readOptionalFile } from '../manifests.ts';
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
  /** Further arguments for optional packages. They can be huge or conflict, so they are installed only if one of them matters. */
  readonly extras: readonly string[];
}

const POETRY: LockTool = {
  name: 'poetry',
  manifest: 'pyproject.toml',
  lockFile: 'poetry.lock',
  install: ['install', '--no-root', '--no-interaction'],
  extras: ['--all-extras', '--all-groups'],
};
const PIPENV: LockTool = {
  name: 'pipenv',
  manifest: 'Pipfile',
  lockFile: 'Pipfile.lock',
  install: ['sync', '--dev'],
  extras: [],
};
const LOCK_TOOLS: readonly LockTool[] = [
  {
    name: 'uv',
    manifest: 'pyproject.toml',
    lockFile: 'uv.lock',
    install: ['sync', '--frozen', '--inexact', '--no-install-project'],
    extras: ['--all-extras', '--all-groups', '--all-packages'],
  },
  POETRY,
  { name: 'pdm', manifest: 'pyproject.toml', lockFile: 'pdm.lock', install: ['sync', '--no-self'], extras: [] },
  PIPENV,
];

const READ_PYPROJECT = `import json, sys
try: import tomllib
except ImportError: from pip._vendor import tomli as tomllib
file = tomllib.load(open(sys.argv[1], 'rb'))
project = file.get('project', {})
groups = [*project.get('optional-dependencies', {}).values(), *file.get('dependency-groups', {}).values()]
print(json.dumps([project.get('dependencies', []), [each for group in groups for each in group if isinstance(each, str)]]))`;

/**
 * Makes the environment of a side, and returns the versions of its packages.
 * @throws TreeError if an install fails, or if a package whose pin differs between the sides has another version afterwards
 */
export async function installPython(
  tree: string,
  manifests: readonly SideManifest[],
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
    for (const [folder, { name, install }] of locked) await environment.runInstaller(name, install, folder);
  } finally {
    // After a failure, the gate still measures what the commits' own code changes.
    await environment.inheritActive();
  }
  for (const manifest of unlocked) {
    const args = await choosePipArguments(join(tree, manifest.file), manifest, environment);
    if (args.length > 0) await environment.pipInstall(args, join(tree, findOwner(manifest.file)));
  }
  let versions = await environment.listVersions();
  if (findWrongVersion(manifests, versions) !== undefined) {
    for (const [folder, { name, install, extras }] of locked)
      if (extras.length > 0) await environment.runInstaller(name, [...install, ...extras], folder);
    versions = await environment.listVersions();
  }
  const wrong = findWrongVersion(manifests, versions);
  if (wrong !== undefined) throw new TreeError(wrong);
  return versions;
}

async function findLockTool(path: string): Promise<LockTool | undefined> {
  const name = basename(path);
  const tool = LOCK_TOOLS.find(
    ({ manifest, lockFile }) => name === lockFile || (name === manifest && existsSync(join(dirname(path), lockFile))),
  );
  if (tool !== undefined) return tool;
  if (name === PIPENV.manifest) return { ...PIPENV, install: ['install', '--dev'] };
  return /^\[tool\.poetry\.dependencies\]/m.test((await readOptionalFile(path)) ?? '') ? POETRY : undefined;
}

async function choosePipArguments(path: string, { own, other }: SideManifest, environment: PythonEnvironment): Promise<string[]> {
  const name = basename(path);
  if (name.startsWith('setup.')) return ['--editable', dirname(path)];
  if (name === 'pyproject.toml') {
    const [required, optional] = JSON.parse(await environment.runPython(['-c', READ_PYPROJECT, path])) as [string[], string[]];
    const wanted = [...required, ...optional.filter((each) => !other.entries.some((entry) => entry.includes(`"${each}"`)))];
    return wanted.length === 0 ? [] : ['--', ...wanted];
  }
  if (!name.includes('constraints')) return ['--requirement', path];
  // Constraints install nothing by themselves, so they are applied to the packages that are present.
  const present = await environment.listVersions();
  const names = own.entries
    .flatMap((entry) => /^\w[\w.-]*/.exec(entry)?.[0] ?? [])
    .filter((each) => present.has(normaliseName(each)));
  return names.length === 0 ? [] : ['--constraint', path, ...names];
}

function findWrongVersion(manifests: readonly SideManifest[], versions: ReadonlyMap<string, string>): string | undefined {
  // Versions such as 2.0, 2.0.0 and 2.0+cpu satisfy the same pin.
  const release = (version: string): string => version.replace(/(\.0+)*(\+.*)?$/, '').replaceAll(/\b0+(?=\d)/g, '');
  for (const { own, other } of manifests)
    for (const [name, allowed] of own.pins) {
      const found = versions.get(name);
      if (
        found !== undefined &&
        allowed.join() !== other.pins.get(name)?.join() &&
        !allowed.map(release).includes(release(found))
      )
        return `${name} has version ${found} after the install, and not ${allowed.join(' or ')}`;
    }
  return undefined;
}
