// Gives each variant a folder to run in, and its environment. The user's project is never written to.

import { mkdtempSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, delimiter, dirname, isAbsolute, join, relative, resolve } from 'node:path';
import { known } from '../../runtime/assert.ts';
import { copyFolder } from '../../runtime/copy-folder.ts';
import { isWithin, realPath } from '../../runtime/real-path.ts';
import { environmentForTree, findRepositoryRoot } from '../../runtime/tree-path.ts';
import { chooseLentFiles, lendFiles } from '../gate/bisect/lend-files.ts';
import { runInSandbox } from '../gate/trees/run-in-sandbox.ts';
import { TreeError } from '../gate/trees/run-in-tree.ts';
import { prepareTrees, type Tree, type Trees } from '../gate/trees/trees.ts';
import { makeScratchFolder, removeScratchFolder } from '../systems/sandbox/files/scratch-folder.ts';
import { predictGaps } from '../systems/sandbox/machine-support.ts';
import { TREE_POLICY } from '../systems/sandbox/policy.ts';
import { findTreeSandbox, TreeSandbox } from '../systems/sandbox/tree-sandbox.ts';
import type { SweepOptions } from './sweep-options.ts';
import { type InstalledNode, installNode, installPackages } from './install-versions.ts';
import type { SweepVariant } from './variants.ts';

export interface VariantSide extends Pick<Tree, 'folder' | 'project'>, Partial<InstalledNode> {
  /** Index into the variants. */
  readonly variant: number;
  readonly name: string;
  /** Root of the user's checkout. Undefined if the variant runs in it. */
  readonly checkout: string | undefined;
  readonly variables: Readonly<Record<string, string>>;
}

export interface PreparedSides {
  readonly sides: readonly VariantSide[];
  /** Why a variant could not be installed or built, by its index. */
  readonly failures: ReadonlyMap<number, string>;
}

interface SideContext extends SweepOptions {
  /** The sweep's temporary folder. */
  readonly folder: string;
  readonly cleanup: AsyncDisposableStack;
}

type Place = Pick<VariantSide, 'folder' | 'project' | 'checkout'>;

/** @throws ConfigurationError, or the signal's reason */
export async function prepareSides(context: SideContext): Promise<PreparedSides> {
  const { variants, cleanup } = context;
  // A socket's path is limited to about 100 bytes, which the sweep's folder may exceed.
  const socketFolder = cleanup.adopt(makeScratchFolder(realPath(mkdtempSync(join(tmpdir(), 'wt-')))), removeScratchFolder);
  const sides: VariantSide[] = [];
  const failures = new Map<number, string>();
  let shared: Place | undefined;
  for (const [at, variant] of variants.entries()) {
    const folder = join(context.folder, `variant-${at}`);
    await mkdir(folder);
    try {
      const own = { ...context, folder, socketFolder };
      const place = needsOwnFiles(variant, context) ? await makeOwnPlace(variant, own) : (shared ??= await makeSharedPlace(own));
      sides.push({ variant: at, name: variant.name, ...place, ...(await install(variant, place, { ...context, folder })) });
    } catch (error) {
      if (!(error instanceof TreeError)) throw error;
      failures.set(at, error.message);
    }
  }
  if (hasPrograms(context)) for (const { folder } of sides) await findTreeSandbox(folder)?.share([]);
  return { sides, failures };
}

function needsOwnFiles({ commit, packages }: SweepVariant, { prepare }: SweepOptions): boolean {
  return commit !== undefined || prepare !== undefined || Object.keys(packages).some((name) => name !== 'node');
}

/** Whether the sweep starts the user's programs itself. A run of a scenario keeps its own system apart. */
function hasPrograms({ patterns, commands }: SweepOptions): boolean {
  return patterns?.length !== 0 || commands.length > 0;
}

type PlaceContext = SideContext & { readonly socketFolder: string };

/** Variants that differ only in variables run in the project itself, if a sandbox can keep their writes private. */
async function makeSharedPlace(context: PlaceContext): Promise<Place> {
  const keepsWritesPrivate = predictGaps({ policy: TREE_POLICY, sharesNetwork: true }).files === undefined;
  if (hasPrograms(context) && !keepsWritesPrivate) return copyProject(context);
  const project = realPath(context.checkout);
  openSandbox(project, project, context);
  return { folder: project, project, checkout: undefined };
}

function makeOwnPlace({ commit }: SweepVariant, context: PlaceContext): Promise<Place> {
  return commit === undefined ? copyProject(context) : checkOutCommit(commit.id, context);
}

function openSandbox(tree: string, checkout: string, context: PlaceContext): void {
  const { clock, signal, onNote, socketFolder, cleanup } = context;
  // The folder of all variants, because those that share this sandbox have their files there too.
  const folder = resolve(context.folder, '..');
  const temporary = join(context.folder, 'tmp');
  cleanup.use(new TreeSandbox({ tree, checkout, folder, temporary, socketFolder, clock, signal, onNote }));
}

/** Copies the whole repository, because a package of a workspace needs its neighbours. */
async function copyProject(context: PlaceContext): Promise<Place> {
  const project = realPath(context.checkout);
  const root = findRepositoryRoot(project) ?? project;
  const tree = join(context.folder, basename(root));
  const skipped = [join(root, '.git'), realPath(context.results), realPath(resolve(context.folder, '..'))];
  context.onStep('copying the project');
  await copyFolder(root, tree, {
    skips: (source) => skipped.includes(source),
    relink(target, source) {
      const place = resolve(source, '..', target);
      if (!isWithin(root, place)) return place;
      return isAbsolute(target) ? join(tree, relative(root, place)) : target;
    },
    signal: context.signal,
  });
  // This marks the top of the copy, for the PATH of its programs.
  await mkdir(join(tree, '.git'));
  openSandbox(tree, root, context);
  return { folder: tree, project: join(tree, relative(root, project)), checkout: root };
}

/** Every commit gets the benchmarks and loads of the working tree, so that only the code differs. */
async function checkOutCommit(commit: string, context: PlaceContext): Promise<Place> {
  const { loadFiles, loadedScenarios: scenarios } = context;
  // BASE says which packages the user's own environment has. It is never run, so the notes on comparing with it do not apply.
  const options = { ...context, scenarios, base: 'HEAD', head: commit, prepare: undefined, onNote: () => {}, skipsBase: true };
  const beforeInstall = async ({ checkout: root, head }: Trees): Promise<void> => {
    const lent = await chooseLentFiles({ ...context, root, sharesSuites: true, inGood: new Set() });
    const loads = loadFiles.map(realPath).filter((file) => isWithin(root, file));
    const benchmarks = [...lent.benchmarks, ...loads.map((file) => relative(root, file))];
    await lendFiles({ ...lent, benchmarks }, root, head.folder);
  };
  const { head, checkout } = await prepareTrees({ ...options, beforeInstall }, context.cleanup);
  return { folder: head.folder, project: head.project, checkout };
}

/** Installs the variant's versions, and runs --prepare with them. @throws TreeError */
async function install(
  { name, packages, variables: given }: SweepVariant,
  place: Place,
  { folder, prepare, signal, onStep }: SideContext,
): Promise<Pick<VariantSide, 'variables' | keyof InstalledNode>> {
  const { node: nodeVersion, ...libraries } = packages;
  const { project, checkout } = place;
  if (Object.keys(packages).length > 0) onStep(`installing ${name}`);
  const installed = nodeVersion === undefined ? undefined : await installNode(nodeVersion, { folder, project, signal });
  const environment = { ...environmentForTree(project, checkout), ...given };
  const variables = { ...given, ...(installed && { PATH: [dirname(installed.node), environment['PATH']].join(delimiter) }) };
  await installPackages(libraries, { project, signal });
  if (prepare !== undefined) {
    onStep(`${prepare}, for ${name}`);
    await runInSandbox('build', ['sh', '-c', prepare], { cwd: project, signal, environment: { ...environment, ...variables } });
    await known(findTreeSandbox(project), 'each place has a sandbox').endBuild();
  }
  return { variables, ...installed };
}
