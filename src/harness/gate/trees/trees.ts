// Prepares the two commits of a gate, each in its own folder with its own dependencies. The user's checkout is never measured
// directly, because it may contain files that the commit lacks.

import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Clock } from '../../../runtime/clock.ts';
import { realPath } from '../../../runtime/real-path.ts';
import { environmentForTree, GATED_CHECKOUT } from '../../../runtime/tree-path.ts';
import type { Gate } from '../../result/documents/gate.ts';
import { git } from '../../result/environment.ts';
import { makeScratchFolder, removeScratchFolder } from '../../systems/sandbox/files/scratch-folder.ts';
import { predictGaps } from '../../systems/sandbox/machine-support.ts';
import type { Obstacle } from '../../systems/sandbox/obstacles.ts';
import { TREE_POLICY } from '../../systems/sandbox/policy.ts';
import { TreeSandbox } from '../../systems/sandbox/tree-sandbox.ts';
import { WITHOUT_BASE_ADVICE } from './base-entry.ts';
import { checkOut } from './check-out.ts';
import { findCommits } from './commits.ts';
import { breakHardLinks } from './copy-packages.ts';
import { type DependencyOptions, provideDependencies, shareDependencies } from './dependencies.ts';
import { listMeasuredPrograms, type Measured, measuresOnlyScenarios } from './measured-programs.ts';
import { needsNodePackages } from './needs-packages.ts';
import { expandCommand } from './packages/expand-command.ts';
import { adoptPreparedPython, providePackages } from './packages/provide-packages.ts';
import { HinderedError, runInSandbox } from './run-in-sandbox.ts';
import { TreeError } from './run-in-tree.ts';
import { warnOfSharedDatabase } from './shared-database.ts';
import { compareTrackedFiles } from './tracked-files.ts';

export interface Tree {
  readonly folder: string;
  /** Folder in the temporary tree that corresponds to the folder in which the gate was started. */
  readonly project: string;
  readonly commit: string;
  readonly dirty: boolean;
}

export interface TreeOptions extends Measured, Pick<DependencyOptions, 'installs'> {
  readonly checkout: string;
  readonly base: string;
  /** The commit to judge. Undefined means the working tree, with uncommitted changes. */
  readonly head: string | undefined;
  /** Shell command that runs in both projects, such as a build. */
  readonly prepare: string | undefined;
  /** Runs when both commits are checked out, before anything is installed. May throw to stop there. */
  readonly beforeInstall?: (trees: Trees) => Promise<void>;
  /** Whether only HEAD will run. BASE then only says which packages the user's own environment has. */
  readonly skipsBase?: boolean;
  /** Whether scenarios may go on without a BASE that cannot be installed or built. */
  readonly excusesBase?: (trees: Trees) => Promise<boolean>;
  readonly folder: string;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  readonly onStep: (step: string) => void;
  readonly onNote?: (note: string) => void;
}

const WITHOUT_SCRIPTS = 'An install script fails in BASE, so the packages were installed without their scripts.';

type Isolation = Pick<Gate, 'unhonoured' | 'warnings' | 'packages'>;

export interface Trees {
  readonly base: Tree;
  readonly head: Tree;
  readonly checkout: string;
  /** The fields of gate.json that say how far the sides could be kept apart. */
  readonly isolation?: Isolation;
  /** An excused failure of BASE's install or build. BASE must not be started then. */
  readonly baseFailure?: TreeError | undefined;
}

/**
 * Checks out, installs and builds both trees. `cleanup` removes them, also after a failure.
 * @throws TreeError, or the signal's reason
 */
export async function prepareTrees(options: TreeOptions, cleanup: AsyncDisposableStack): Promise<Trees> {
  const { clock, signal, onStep, checkout, folder } = options;
  const root = await git(checkout, clock, 'rev-parse', '--show-toplevel');
  if (root === undefined) throw new TreeError(`${checkout} is not a git checkout: run the gate inside a repository`);
  const project = (await git(checkout, clock, 'rev-parse', '--show-prefix')) ?? '';
  const commits = await findCommits(root, options.base, options.head ?? 'HEAD', clock);
  if (commits.warning !== undefined) options.onNote?.(commits.warning);
  const makeTree = async (name: 'base' | 'head', withChanges: boolean): Promise<Tree> => {
    const commit = commits[name];
    signal.throwIfAborted();
    onStep(`checking out ${commit.slice(0, 7)}${withChanges ? ' and what is not committed yet' : ''}`);
    const tree = join(folder, name);
    const dirty = await checkOut({ repository: root, tree, commit, withChanges, signal }, cleanup);
    return { folder: tree, project: join(tree, project), commit, dirty };
  };
  const trees = { base: await makeTree('base', false), head: await makeTree('head', options.head === undefined), checkout: root };
  process.env[GATED_CHECKOUT] = root;
  cleanup.defer(() => void delete process.env[GATED_CHECKOUT]);
  await options.beforeInstall?.(trees);
  // A socket's path is limited to about 100 bytes, which the gate's folder may exceed.
  const socketFolder = cleanup.adopt(makeScratchFolder(realPath(mkdtempSync(join(tmpdir(), 'wt-')))), removeScratchFolder);
  const openSandbox = (own: Tree, other: Tree): TreeSandbox =>
    cleanup.use(new TreeSandbox({ ...options, checkout: root, socketFolder, tree: own.folder, other: other.folder }));
  const sandboxes = { base: openSandbox(trees.base, trees.head), head: openSandbox(trees.head, trees.base) };
  const canLackBase = measuresOnlyScenarios(options);
  if (!canLackBase || listMeasuredPrograms(options, trees).some(({ runsIn }) => runsIn === 'host')) sandboxes.head.noteGaps();
  const isBaseExcused = canLackBase && (await options.excusesBase?.(trees)) === true;
  const { baseFailure: pythonFailure, ...isolation } = await isolate(trees, options, isBaseExcused);
  if (commits.warning !== undefined) isolation.warnings = [commits.warning, ...(isolation.warnings ?? [])];
  const packagesOf = ({ folder: tree }: Tree): DependencyOptions => ({
    tree,
    checkout: root,
    project,
    signal,
    onStep,
    installs: options.installs,
  });
  const installs =
    (await needsNodePackages(options, trees)) &&
    !(onlyReadsPackages(options) && (await shareDependencies([trees.base, trees.head].map(packagesOf))));
  let areScriptsBroken = false;
  // A script that fails only in HEAD is a fault of the change. A service may need its scripts in ways that show only as wrong times.
  const mayLeaveOutScripts = (side: 'base' | 'head'): boolean =>
    (areScriptsBroken ||= side === 'base' && (options.scenarios ?? []).length === 0);
  const installAndBuild = async (side: 'base' | 'head'): Promise<undefined> => {
    if (installs) await provideDependencies({ ...packagesOf(trees[side]), mayLeaveOutScripts: () => mayLeaveOutScripts(side) });
    if (options.prepare !== undefined) {
      await build(options.prepare, side, trees[side], { ...options, checkout: root });
      await breakHardLinks(trees[side].folder, signal);
      await adoptPreparedPython(trees[side]);
    }
    await sandboxes[side].endBuild();
  };
  const excuse = (error: unknown): TreeError => {
    if (!(error instanceof TreeError) || !canLackBase) throw error;
    if (isBaseExcused) return error;
    if (error instanceof HinderedError || error.cause instanceof HinderedError) throw error;
    throw new TreeError(`${error.message}\n${WITHOUT_BASE_ADVICE}`, { cause: error });
  };
  const baseFailure = pythonFailure ?? (options.skipsBase === true ? undefined : await installAndBuild('base').catch(excuse));
  await installAndBuild('head');
  if (areScriptsBroken) isolation.warnings = [...(isolation.warnings ?? []), WITHOUT_SCRIPTS];
  // Where both builds have left the same server, that of HEAD counts.
  for (const sandbox of [sandboxes.head, sandboxes.base]) await sandbox.publishServers();
  // The process of a benchmark starts without a wait, so its sandbox must be open.
  if (options.patterns?.length !== 0) for (const sandbox of [sandboxes.head, sandboxes.base]) await sandbox.share([]);
  return { ...trees, isolation, baseFailure };
}

/** Whether only benchmarks will run, in a sandbox that keeps their writes private. Builds and containers need real folders. */
function onlyReadsPackages({ prepare, commands = [], scenarios = [] }: TreeOptions): boolean {
  if (prepare !== undefined || commands.length + scenarios.length > 0) return false;
  return predictGaps({ policy: TREE_POLICY, sharesNetwork: true }).files === undefined;
}

async function isolate(
  trees: Trees,
  options: TreeOptions,
  isBaseExcused: boolean,
): Promise<Isolation & Pick<Trees, 'baseFailure'>> {
  const { signal, onStep } = options;
  const programs = listMeasuredPrograms(options, trees);
  if (programs.length === 0) return {};
  const [base, head] = [trees.base.folder, trees.head.folder];
  const files = await compareTrackedFiles(base, head, signal);
  const prepare = options.prepare && expandCommand(options.prepare, [trees.head.project]);
  const { baseFailure, ...report } = await providePackages({
    base,
    head,
    files,
    programs,
    prepare,
    isBaseExcused,
    signal,
    onStep,
  });
  report.warnings.push(...(await warnOfSharedDatabase(programs, files.changed, trees, signal)));
  return { ...Object.fromEntries(Object.entries(report).filter(([, { length }]) => length > 0)), baseFailure };
}

async function build(command: string, side: string, { project, commit }: Tree, options: TreeOptions): Promise<void> {
  const { signal, onStep } = options;
  const where = `${side} (${commit.slice(0, 7)})`;
  onStep(`${command}, in ${where}`);
  const environment = environmentForTree(project, options.checkout);
  // A build may go on without the server that it has tried to reach.
  const onObstacle = ({ cause, remedy }: Obstacle): void => options.onNote?.(`--prepare in ${where} ${cause}. ${remedy}`);
  await runInSandbox('build', ['sh', '-c', command], { cwd: project, signal, environment, onObstacle }).catch(
    (error: unknown) => {
      if (!(error instanceof TreeError)) throw error;
      throw new TreeError(`--prepare failed in ${where}: ${error.message}`, { cause: error });
    },
  );
}
