// Provides node_modules for the temporary checkout (tree) of a commit. Copies the user's installed packages if they are certain
// to be the packages that the commit needs. Otherwise the project's package manager installs the packages, and the gate keeps them for the next time.

import { existsSync, lstatSync } from 'node:fs';
import { lstat, mkdir, rm, symlink } from 'node:fs/promises';
import { basename, delimiter, dirname, join, matchesGlob, relative, resolve } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { isWithin } from '../../../runtime/real-path.ts';
import { findProgram } from '../../systems/members/find-program.ts';
import { breakHardLinks, copyPackages, isSelfContained } from './copy-packages.ts';
import { keepInstall, keptInstallPath, useKeptInstall } from './kept-installs.ts';
import { type Manifest, manifestOf, manifestsBelow, parsed, readOptionalFile } from './manifests.ts';
import { npmHasInstalled } from './npm-installed.ts';
import { pnpmHasInstalled } from './pnpm-installed.ts';
import { runInSandbox } from './run-in-sandbox.ts';
import { TreeError } from './run-in-tree.ts';

interface Manager {
  readonly name: string;
  readonly lockFiles: readonly string[];
  /** Arguments of the install command. They must accept an outdated lock file, which cannot be fixed in an old commit. */
  readonly install: readonly string[];
  /** Whether the node_modules of a folder matches its lock file. Absent if the manager leaves no record of that. */
  readonly hasInstalled?: (folder: string, manifests: readonly string[]) => Promise<boolean>;
}

const NPM: Manager = {
  name: 'npm',
  lockFiles: ['package-lock.json', 'npm-shrinkwrap.json'],
  // A gate under `npm run --silent` inherits a log level that hides why an install failed.
  install: ['install', '--no-audit', '--no-fund', '--prefer-offline', '--include=dev', '--loglevel=error'],
  hasInstalled: npmHasInstalled,
};

const MANAGERS: readonly Manager[] = [
  NPM,
  {
    name: 'pnpm',
    lockFiles: ['pnpm-lock.yaml'],
    install: ['install', '--no-frozen-lockfile', '--prefer-offline', '--package-import-method=clone-or-copy'],
    hasInstalled: pnpmHasInstalled,
  },
  { name: 'yarn', lockFiles: ['yarn.lock'], install: ['install'] },
  {
    name: 'bun',
    lockFiles: ['bun.lock', 'bun.lockb'],
    install: ['install', ...(process.platform === 'linux' ? ['--backend=copyfile'] : [])],
  },
];

const SETTINGS = ['.npmrc', '.yarnrc', '.yarnrc.yml', 'pnpm-workspace.yaml', 'bunfig.toml'];

const DEPENDENCIES = ['dependencies', 'devDependencies', 'optionalDependencies', 'peerDependencies'] as const;

const DECISIVE = [...DEPENDENCIES, 'bundleDependencies', 'overrides', 'resolutions', 'pnpm', 'workspaces'];

/**
 * Scripts that npm runs when it installs a project. They may write outside node_modules, so a copy of node_modules would miss
 * their output.
 */
const INSTALL_SCRIPTS = ['preinstall', 'install', 'postinstall', 'prepublish', 'preprepare', 'prepare', 'postprepare'];

export interface DependencyOptions {
  readonly tree: string;
  readonly checkout: string;
  /** Folder of the project, relative to the root of the checkout or of the tree; '' for the root itself. */
  readonly project: string;
  readonly signal: AbortSignal;
  readonly onStep: (step: string) => void;
  /**
   * A temporary folder that keeps the installs for the many gates of one command, also those without a lock file. Default: the
   * repository keeps those with a lock file.
   */
  readonly installs?: string | undefined;
  /** Whether an install that has just failed is tried again without install scripts. Default false. */
  readonly mayLeaveOutScripts?: () => boolean;
}

interface Declared {
  /** Folder of the package.json, relative to the package root. */
  readonly place: string;
  readonly manifest: Manifest;
}

/** @throws TreeError naming what cannot be installed, and why */
export async function provideDependencies(options: DependencyOptions): Promise<void> {
  const { tree, checkout, project, signal } = options;
  const root = await packageRoot(tree, project);
  const top = root ?? project;
  // BASE may lack the project's folder.
  if (!existsSync(join(tree, top))) return;
  const all = await declarationsOf(join(tree, top), await manifestsBelow(join(tree, top), signal));
  const places = all.map(({ place }) => place);
  const nested = places.filter((place) => isInstalledApart(place, all, join(tree, top), join(checkout, top)));
  // Outer folders come first.
  nested.sort((a, b) => a.length - b.length);
  const manifestsOf = (owner: string) =>
    places
      .filter((place) => (nested.findLast((each) => isWithin(each, place)) ?? '') === owner)
      .map((place) => relative(owner, place));
  if (root !== undefined) await providePackages(root, manifestsOf(''), options);
  for (const place of nested) {
    // An install script of an outer folder may have installed this one.
    const modules = await lstat(join(tree, top, place, 'node_modules')).catch(() => undefined);
    if (modules?.isDirectory() !== true) await providePackages(join(top, place), manifestsOf(place), options);
  }
}

/**
 * Whether a folder below the package root has an install of its own. Only folders that the user has installed count, because a
 * repository may have dozens of examples and fixtures with lock files.
 */
function isInstalledApart(place: string, all: readonly Declared[], folder: string, installed: string): boolean {
  const modules = join(installed, place, 'node_modules');
  if (place === '' || !existsSync(modules) || all.some((outer) => hasWorkspace(outer, place))) return false;
  const isLocked = MANAGERS.some(({ lockFiles }) => lockFiles.some((file) => existsSync(join(folder, place, file))));
  // npm writes this file wherever it installs, also with package-lock=false.
  return isLocked || existsSync(join(modules, '.package-lock.json'));
}

function hasWorkspace({ place: outer, manifest }: Declared, place: string): boolean {
  const { workspaces } = manifest;
  const listed: unknown = (workspaces as Manifest | null | undefined)?.['packages'] ?? workspaces;
  const globs = Array.isArray(listed) ? listed.map(String) : [];
  const matches = (glob: string) => matchesGlob(place, join(outer, glob, '.'));
  return globs.some(matches) && !globs.some((glob) => glob.startsWith('!') && matches(glob.slice(1)));
}

/**
 * Provides the packages of one install.
 * @param place folder of the install, relative to the tree
 * @param manifests folders of the package.json files that belong to it, relative to `place`
 */
async function providePackages(place: string, manifests: readonly string[], options: DependencyOptions): Promise<void> {
  const { tree, checkout, signal, onStep } = options;
  const [folder, installed] = [join(tree, place), join(checkout, place)];
  const declared = await declarationsOf(folder, manifests);
  if (!declared.some(({ manifest }) => DECISIVE.some((field) => field in manifest))) return;
  const { manager, isLocked } = await managerOf(folder);
  await unlinkPackages(folder, manifests);
  const copy = (from: string): Promise<void> => {
    onStep(`copying the dependencies of ${folder} from ${from === installed ? 'your checkout' : 'an earlier install'}`);
    return copyPackages(from, folder, manifests, signal);
  };
  const { source, kept } = await findInstall(place, declared, options);
  if (source !== undefined) return copy(source);
  // Without a lock file, copy the checkout's packages first, so that npm keeps their versions where they fit package.json.
  if (manager === NPM && !isLocked) await copy(installed);
  onStep(`installing the dependencies of ${folder} with ${manager.name}`);
  const hasRunScripts = await installOrLeaveOutScripts(manager, folder, installed, options);
  if (existsSync(join(folder, '.pnp.cjs')))
    throw new TreeError(`the gate cannot load packages from Yarn's Plug'n'Play: use Yarn 2 or newer, or turn it off`);
  await linkOutside(declared, options, place);
  if (kept !== undefined && hasRunScripts) await keepInstall(kept, (to) => copyPackages(folder, to, manifests, signal));
}

interface FoundInstall {
  /** A folder that already has the packages which an install would give. */
  readonly source?: string | undefined;
  /** The folder in which such an install is kept, if it can be used again. */
  readonly kept?: string | undefined;
}

async function findInstall(place: string, declared: readonly Declared[], options: DependencyOptions): Promise<FoundInstall> {
  const { tree, checkout, signal, installs } = options;
  const folder = join(tree, place);
  const installed = join(checkout, place);
  const manifests = declared.map((each) => each.place);
  const { manager, isLocked } = await managerOf(folder);
  if (!isLocked && installs === undefined) return {};
  if (
    isLocked &&
    (await hasSameInputs(folder, installed, declared)) &&
    (await manager.hasInstalled?.(installed, manifests)) === true
  )
    return { source: installed };
  const inputs = await reusableInputs(folder, declared);
  if (inputs === undefined) return {};
  const lasting = await keptInstallPath(checkout, [manager.name, place, inputs], signal);
  const kept = installs === undefined || existsSync(lasting) ? lasting : join(installs, 'installs', basename(lasting));
  return { kept, source: (await useKeptInstall(kept)) ? kept : undefined };
}

/** Whether an install would give a tree and the checkout the same packages, and nothing else. */
async function hasSameInputs(folder: string, installed: string, declared: readonly Declared[]): Promise<boolean> {
  const manifests = declared.map(({ place }) => place);
  return (
    !declared.some(hasInstallScript) && isDeepStrictEqual(await inputsOf(folder, manifests), await inputsOf(installed, manifests))
  );
}

/**
 * Returns the checkout's folder if a tree without a lock file can use its packages. They may be outdated, which is harmless only if
 * all trees use them.
 */
async function findUnlockedInstall(
  place: string,
  declared: readonly Declared[],
  { tree, checkout }: DependencyOptions,
): Promise<string | undefined> {
  const folder = join(tree, place);
  const installed = join(checkout, place);
  if ((await managerOf(folder)).isLocked) return undefined;
  const manifest = await manifestOf(folder);
  const names = ['dependencies', 'devDependencies'].flatMap((field) => Object.keys(manifest[field] ?? {}));
  const isComplete = names.every((name) => existsSync(join(installed, 'node_modules', name)));
  return isComplete && (await hasSameInputs(folder, installed, declared)) ? installed : undefined;
}

/**
 * Links one existing node_modules into all trees, which takes no time whatever its size. The caller must keep their programs from
 * writing to it. Does nothing, and resolves with false, unless all trees need that install and it has nothing of the project.
 */
export async function shareDependencies(trees: readonly DependencyOptions[]): Promise<boolean> {
  const links: { readonly target: string; readonly path: string }[] = [];
  for (const options of trees) {
    const { tree, checkout, project, signal } = options;
    const root = await packageRoot(tree, project);
    if (root === undefined || lstatSync(join(tree, root, 'node_modules'), { throwIfNoEntry: false })) return false;
    const places = await manifestsBelow(join(tree, root), signal);
    const declared = await declarationsOf(join(tree, root), places);
    const source = (await findInstall(root, declared, options)).source ?? (await findUnlockedInstall(root, declared, options));
    if (source === undefined || !isSelfContained(join(source, 'node_modules'))) return false;
    const hasOwnPackages = (place: string): boolean =>
      [source, join(checkout, root)].some((folder) => existsSync(join(folder, place, 'node_modules')));
    if (places.some((place) => place !== '' && hasOwnPackages(place))) return false;
    links.push({ target: join(source, 'node_modules'), path: join(tree, root, 'node_modules') });
  }
  if (new Set(links.map(({ target }) => target)).size > 1) return false;
  for (const { target, path } of links) await symlink(target, path);
  return true;
}

/** Matches settings with which an install takes content from files that no lock file describes. */
const LOCAL_CONTENT = /\b(file|link|portal|patch|exec):|"\.{1,2}\/|patchedDependencies|inject|install-links/;

/** Returns all that decides an install. Undefined if other files of the commit decide it too, or if it runs their scripts. */
async function reusableInputs(folder: string, declared: readonly Declared[]): Promise<unknown> {
  const settings = await Promise.all(SETTINGS.map((file) => readOptionalFile(join(folder, file))));
  const fields = declared.map(({ manifest }) =>
    [...DEPENDENCIES, 'overrides', 'resolutions', 'pnpm', 'dependenciesMeta'].map((field) => manifest[field]),
  );
  const hasHooks = ['.pnpmfile.cjs', 'patches'].some((name) => existsSync(join(folder, name)));
  if (hasHooks || declared.some(hasInstallScript) || LOCAL_CONTENT.test(JSON.stringify([settings, fields]))) return undefined;
  const packages = declared.map(({ place, manifest }) => [
    place,
    manifest['name'],
    manifest['bin'],
    manifest['packageManager'],
    manifest['allowScripts'],
  ]);
  return [
    packages,
    await inputsOf(
      folder,
      declared.map(({ place }) => place),
    ),
  ];
}

/**
 * Removes node_modules symlinks, or the install would write into their targets. The tree can have such a link, because git's
 * ignore pattern 'node_modules/' matches only folders.
 */
async function unlinkPackages(folder: string, manifests: readonly string[]): Promise<void> {
  for (const path of manifests.map((place) => join(folder, place, 'node_modules')))
    if ((await lstat(path).catch(() => undefined))?.isSymbolicLink() === true) await rm(path);
}

/** Returns the nearest folder upwards that has a lock file, or else a package.json. The path is relative to the tree. */
async function packageRoot(tree: string, project: string): Promise<string | undefined> {
  const places = [project];
  for (let place = project; place !== '' && place !== '.';) {
    place = dirname(place);
    places.push(place === '.' ? '' : place);
  }
  const lockFiles = MANAGERS.flatMap((manager) => manager.lockFiles);
  for (const files of [lockFiles, ['package.json']])
    for (const place of places) for (const file of files) if (existsSync(join(tree, place, file))) return place;
  return undefined;
}

async function declarationsOf(folder: string, manifests: readonly string[]): Promise<Declared[]> {
  return Promise.all(manifests.map(async (place) => ({ place, manifest: await manifestOf(join(folder, place)) })));
}

async function inputsOf(folder: string, manifests: readonly string[]): Promise<unknown> {
  const files = [...SETTINGS, ...MANAGERS.flatMap(({ lockFiles }) => lockFiles)];
  const declared = await declarationsOf(folder, manifests);
  return [
    declared.map(({ manifest }) => DECISIVE.map((field) => manifest[field])),
    await Promise.all(files.map((file) => readWithoutOwnVersion(folder, file))),
  ];
}

/** npm repeats the project's version in its lock file, so each release would look like a change of packages. */
async function readWithoutOwnVersion(folder: string, file: string): Promise<unknown> {
  const text = await readOptionalFile(join(folder, file));
  const lock = NPM.lockFiles.includes(file) ? parsed(text) : undefined;
  const packages = lock?.['packages'] as Readonly<Record<string, Manifest>> | undefined;
  if (!packages) return text;
  return { ...lock, version: '', packages: { ...packages, '': { ...packages[''], version: '' } } };
}

/** Whether a package has an install script. Scripts that only install git hooks are ignored, as the tree gets no commits. */
export function hasInstallScript({ manifest }: Pick<Declared, 'manifest'>): boolean {
  const { gateSkipsInstallScripts } = (manifest['windtunnel'] ?? {}) as Manifest;
  if (gateSkipsInstallScripts === true) return false;
  const scripts = (manifest['scripts'] ?? {}) as Readonly<Record<string, string>>;
  return INSTALL_SCRIPTS.some(
    (name) => name in scripts && !/^(husky( install)?|simple-git-hooks|lefthook install)$/.test(scripts[name] ?? ''),
  );
}

/** Chooses the package manager: the one whose lock file exists, else the one that package.json names, else npm. */
async function managerOf(folder: string): Promise<{ readonly manager: Manager; readonly isLocked: boolean }> {
  const { packageManager } = await manifestOf(folder);
  const named = MANAGERS.find(({ name }) => String(packageManager).startsWith(`${name}@`));
  for (const manager of [...(named ? [named] : []), ...MANAGERS])
    for (const file of manager.lockFiles) if (existsSync(join(folder, file))) return { manager, isLocked: true };
  return { manager: named ?? NPM, isLocked: false };
}

/** Resolves with whether the install scripts have run. They often fail for reasons of their own: they download data, or set up git hooks. */
async function installOrLeaveOutScripts(
  manager: Manager,
  folder: string,
  installed: string,
  { signal, mayLeaveOutScripts }: DependencyOptions,
): Promise<boolean> {
  try {
    await install(manager, folder, installed, signal);
    return true;
  } catch (error) {
    if (!(error instanceof TreeError) || mayLeaveOutScripts?.() !== true) throw error;
    const withoutScripts = { ...manager, install: [...manager.install, '--ignore-scripts'] };
    await install(withoutScripts, folder, installed, signal).catch(() => {
      signal.throwIfAborted();
      throw error;
    });
    return false;
  }
}

async function install({ name, install: args }: Manager, folder: string, installed: string, signal: AbortSignal): Promise<void> {
  const environment = {
    // Put node_modules/.bin first, as a package script does, because the project may bring its own Node.
    PATH: [join(installed, 'node_modules', '.bin'), process.env['PATH']].join(delimiter),
    // Benchmarks need development dependencies.
    NODE_ENV: 'development',
    CI: 'true',
    // In CI, yarn would refuse an outdated lock file.
    YARN_ENABLE_IMMUTABLE_INSTALLS: 'false',
    // Node cannot load packages from the archives of Plug'n'Play, which is the default since Yarn 2.
    YARN_NODE_LINKER: 'node-modules',
    HUSKY: '0',
    SKIP_INSTALL_SIMPLE_GIT_HOOKS: '1',
  };
  if (findProgram(name, environment.PATH, folder) === undefined)
    throw new TreeError(
      `the dependencies of a commit must be installed with ${name}, and there is no ${name} on the PATH: install it first`,
    );
  await runInSandbox('install', [name, ...args], { cwd: folder, signal, environment });
  await breakHardLinks(folder, signal);
}

/**
 * Creates links for dependencies outside the repository ('file:../shared'), pointing to the packages that the user's checkout
 * uses. Such packages belong to no commit, and their relative paths lead nowhere from the temporary tree.
 */
async function linkOutside(declared: readonly Declared[], { tree, checkout }: DependencyOptions, root: string): Promise<void> {
  for (const { place, manifest } of declared)
    for (const [name, version] of DEPENDENCIES.flatMap((field) => Object.entries(manifest[field] ?? {}))) {
      const [, path] = /^(?:file|link|portal):(.*)$/.exec(String(version)) ?? [];
      const target = path === undefined ? tree : resolve(tree, root, place, path);
      if (isWithin(tree, target) || existsSync(target)) continue;
      const link = join(tree, root, place, 'node_modules', name);
      await rm(link, { recursive: true, force: true });
      await mkdir(dirname(link), { recursive: true });
      await symlink(join(checkout, relative(tree, target)), link);
    }
}
