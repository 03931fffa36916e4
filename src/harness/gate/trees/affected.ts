// Finds the benchmarks that a change cannot affect. Each file of benchmarks runs once in both trees. A benchmark is not affected if
// neither run uses a path that differs between the trees, or if such a path is a module whose changed functions it never calls.
// When in doubt, a benchmark counts as affected.

import { realpathSync } from 'node:fs';
import { join, relative } from 'node:path';
import { attempt } from '../../../runtime/attempt.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import { namesInShort } from '../../../runtime/numbers.ts';
import { isWithin } from '../../../runtime/real-path.ts';
import { startVitestFor } from '../../benchmarks/micro/discover.ts';
import { serveVitest } from '../../benchmarks/micro/runners/vitest-servers.ts';
import { markUnread, showsReads, wasRead } from './access-times.ts';
import type { CommonBenchmark } from '../subjects/benchmarks/benchmarks.ts';
import { type ChangedPath, findChangedPaths } from './changed-files.ts';
import { makeDeadline } from '../../compare/rounds/deadline.ts';
import type { Surroundings } from '../../compare/rounds/experiment.ts';
import { type Side, SIDES } from '../subjects/benchmarks/paired-round.ts';
import { BenchmarkProcess } from '../subjects/benchmarks/benchmark-process.ts';
import type { Exercised } from './exercise.ts';
import { findKey } from '../subjects/benchmarks/file-outcomes.ts';
import { findReach, type Reach, type ReachedChanges } from './reached-changes.ts';
import { SourceChange } from './source-changes.ts';
import type { Tree } from './trees.ts';

export interface AffectedOptions extends Pick<Surroundings, 'clock' | 'signal'> {
  readonly trees: Readonly<Record<Side, Pick<Tree, 'folder' | 'project'>>> & { readonly checkout?: string };
  /** Whether trial runs are short. They may then miss what a benchmark does rarely. */
  readonly isBrief?: boolean;
  /** Limit on `ChangeEffects.spentMs`. Benchmarks that have had no trial run by then count as affected. Default: no limit. */
  readonly limitMs?: number | undefined;
  readonly onStep: (step: string) => void;
  /** Receives the reason why a file's benchmarks are measured. */
  readonly onNote?: ((note: string) => void) | undefined;
  /** Receives the changed source files if no benchmark is affected. None of them was read. */
  readonly onUnread?: (files: readonly string[]) => void;
  /** Receives the changed files that the trial runs of a benchmark's file have used. */
  readonly onUse?: ((benchmark: CommonBenchmark, paths: readonly string[]) => void) | undefined;
}

/** A run may build files that a later run reads. If the trees still get new differences after this many passes, all is affected. */
const MAX_PASSES = 2;

export interface ChangeEffects {
  readonly unaffected: readonly CommonBenchmark[];
  /** By the ids of the benchmarks whose trial runs succeeded. */
  readonly reached: ReadonlyMap<string, ReachedChanges>;
  /** Ids of the benchmarks whose trial runs say which of them a slowdown would show in best. For the others, that is unknown. */
  readonly ranked: ReadonlySet<string>;
  /** HEAD's time in a trial run, divided by BASE's. That is rough, and only says where to look first. */
  readonly ratios: ReadonlyMap<string, number>;
  /** Time of the trial runs, without the share of the sized benchmarks in each file. The budget is not for those. */
  readonly spentMs: number;
  /** Changed functions and branches of HEAD that no trial run was seen to run. Empty if a benchmark had no trial run. */
  readonly unreached: readonly string[];
}

export const UNKNOWN_EFFECTS: ChangeEffects = {
  unaffected: [],
  reached: new Map(),
  ranked: new Set(),
  ratios: new Map(),
  spentMs: 0,
  unreached: [],
};

interface Findings {
  /** Parses a changed module once. Undefined for other paths. */
  readonly readSource: (changed: ChangedPath) => SourceChange | undefined;
  readonly reached: Map<string, ReachedChanges>;
  readonly ratios: Map<string, number>;
  /** The changed paths that each benchmark may use in ways that no count of calls shows. */
  readonly unseen: Map<string, readonly string[]>;
  /** Changed modules in which some benchmark calls a change again and again. */
  readonly hot: Set<string>;
  /** Changed paths that a trial run has used. */
  readonly read: Set<string>;
  /** Changed modules whose functions may have run unseen. */
  readonly opaque: Set<string>;
  /** See `ChangeEffects`. */
  spentMs: number;
}

/**
 * Finds out which benchmarks meet which changes. No other process may use the trees meanwhile.
 * @throws the signal's reason
 */
export async function findEffects(all: readonly CommonBenchmark[], options: AffectedOptions): Promise<ChangeEffects> {
  const { trees, signal, onStep, onNote } = options;
  let left = all.filter(({ files, names }) => files.base === files.head && names?.base === names?.head);
  const [seen, equal] = [new Set<string>(), new Set<string>()];
  const findings: Findings = {
    readSource: makeSourceReader(trees),
    reached: new Map(),
    ratios: new Map(),
    unseen: new Map(),
    hot: new Set(),
    read: new Set(),
    opaque: new Set(),
    spentMs: 0,
  };
  let sources: readonly ChangedPath[] = [];
  try {
    for (let pass = 0; left.length > 0; pass++) {
      onStep('comparing the files of both commits');
      const changed = await findChangedPaths(trees.base.folder, trees.head.folder, equal, signal);
      if (pass === 0) sources = changed.filter(isSourceFile);
      if (pass > 0 && changed.every(({ path }) => seen.has(path))) break;
      if (pass === MAX_PASSES)
        throw new Error('they keep writing new files, so the gate cannot tell which of them a change affects');
      for (const { path } of changed) seen.add(path);
      const hidden = changed.find((each) => SIDES.some((side) => each[side] && !showsReads(join(trees[side].folder, each.path))));
      if (hidden !== undefined) throw new Error(`the file system of the temporary folder records no reads of ${hidden.path}`);
      const files = Map.groupBy(left, (each) => each.files.head);
      left = [];
      for (const [at, [file, benchmarks]] of [...files].entries()) {
        onStep(`checking whether ${file} is affected, ${at + 1} of ${files.size}`);
        left.push(...(await tryInTime(file, benchmarks, changed, findings, options)).filter(({ edited }) => !edited));
      }
    }
    if (left.length > 0 && left.length === all.length)
      options.onUnread?.(sources.map(({ path }) => path).filter((path) => !findings.read.has(path)));
    const isComplete = all.every(({ id }) => findings.reached.has(id));
    const { reached, ratios, unseen, hot, spentMs } = findings;
    const ranked = new Set([...unseen].filter(([, paths]) => paths.every((path) => hot.has(path))).map(([id]) => id));
    return { unaffected: left, reached, ranked, ratios, spentMs, unreached: isComplete ? listUnreached(sources, findings) : [] };
  } catch (error) {
    signal.throwIfAborted();
    onNote?.(`All benchmarks are measured, because ${errorMessage(error)}.`);
    return UNKNOWN_EFFECTS;
  }
}

const MODULE = /\.[cm]?[jt]s$/;

function isOwnModule(changed: ChangedPath): boolean {
  return MODULE.test(changed.path) && isSourceFile(changed);
}

function makeSourceReader({ base, head }: AffectedOptions['trees']): Findings['readSource'] {
  const read = new Map<string, SourceChange>();
  return (changed) => {
    if (!isOwnModule(changed)) return undefined;
    const source = read.get(changed.path) ?? new SourceChange(changed, { base: base.folder, head: head.folder });
    read.set(changed.path, source);
    return source;
  };
}

/** Matches tests, benchmarks and their helpers. Nobody expects a benchmark to run those. */
const NO_PRODUCT = /\.(test|spec|test-d|bench|benchmark)\.|(^|\/)(tests?|testing|__tests__|bench)\//;

export function isProductModule(path: string): boolean {
  return MODULE.test(path) && !NO_PRODUCT.test(path);
}

function listUnreached(sources: readonly ChangedPath[], { readSource, opaque }: Findings): string[] {
  const visible = sources.filter(({ path }) => !opaque.has(path) && isProductModule(path));
  return [...new Set(visible.flatMap((each) => readSource(each)?.listUnreached() ?? []))];
}

/** Matches installed packages, git's files, workflows, documents and pictures. Nobody expects a benchmark to read those. */
const NO_SOURCE =
  /(^|\/)(node_modules|\.git|\.github|\.gitignore|\.gitattributes|LICEN[CS]E)(\/|$)|\.(md|rst|adoc|png|jpe?g|gif|svg)$/i;

function isSourceFile({ path, base, head }: ChangedPath): boolean {
  return [base, head].some((stats) => stats?.isDirectory() === false) && isSourcePath(path);
}

export function isSourcePath(path: string): boolean {
  return !NO_SOURCE.test(path);
}

/** Like `unaffectedIn`, within the time that is left. @throws the signal's reason */
async function tryInTime(
  file: string,
  benchmarks: readonly CommonBenchmark[],
  changed: readonly ChangedPath[],
  findings: Findings,
  options: AffectedOptions,
): Promise<CommonBenchmark[]> {
  const { clock, signal, limitMs = Infinity, onNote } = options;
  const timedShare = benchmarks.filter(({ isSized }) => isSized !== true).length / benchmarks.length;
  const isTimed = timedShare > 0;
  const leftMs = isTimed ? (limitMs - findings.spentMs) / timedShare : Infinity;
  if (leftMs <= 0) return [];
  const startMs = clock.now();
  using deadline = makeDeadline(clock, leftMs, signal);
  const unaffected = await unaffectedIn(file, benchmarks, changed, findings, { ...options, signal: deadline.signal });
  signal.throwIfAborted();
  findings.spentMs += timedShare * (clock.now() - startMs);
  if (deadline.signal.aborted) findings.spentMs = Math.max(findings.spentMs, limitMs);
  if (isTimed && findings.spentMs >= limitMs)
    onNote?.(`The trial runs have used up their part of the budget in ${file}, so the benchmarks without one are measured.`);
  return unaffected;
}

async function unaffectedIn(
  file: string,
  benchmarks: readonly CommonBenchmark[],
  changed: readonly ChangedPath[],
  findings: Findings,
  options: AffectedOptions,
): Promise<CommonBenchmark[]> {
  await using cleanup = new AsyncDisposableStack();
  // Use fresh servers, because Vite reads a module only once.
  cleanup.use(serveVitest(options.signal));
  const keys = benchmarks.map((each) => findKey('head', each));
  const runs = await Promise.allSettled(SIDES.map((side) => runSide(side, file, keys, changed, options)));
  if (options.signal.aborted) return [];
  const trials = runs.flatMap((run) => (run.status === 'fulfilled' ? [run.value] : []));
  // The measurement reports the error of a run that failed.
  if (trials.length < SIDES.length) {
    options.onNote?.(`${file} is measured, because a trial run failed.`);
    return [];
  }
  // Modules are parsed only now, because reading them would look like a use by a run that is still going on.
  const sides = trials.map((trial) => interpret(trial, findings));
  const usedFiles = trials.flatMap(({ used }) => used).filter(({ base, head }) => (head ?? base)?.isDirectory() === false);
  const usedPaths = [...new Set(usedFiles.map(({ path }) => path))];
  const causes = new Set<string>();
  const unaffected = benchmarks.filter((benchmark) => {
    const ofSides = sides.flatMap(({ byKey }) => byKey.get(findKey('head', benchmark)) ?? []);
    const [base, head] = ofSides;
    if (base === undefined || head === undefined) return false;
    if (base.callMs > 0 && head.callMs > 0) findings.ratios.set(benchmark.id, head.callMs / base.callMs);
    options.onUse?.(benchmark, usedPaths);
    findings.unseen.set(benchmark.id, [...base.unseen, ...head.unseen]);
    // A later entry replaces an earlier one, so the higher rate of the two sides stays.
    const reached = new Map(ofSides.flatMap(({ changes }) => [...changes]).sort(([, one], [, other]) => one - other));
    findings.reached.set(benchmark.id, reached);
    for (const name of reached.keys()) causes.add(name);
    return reached.size === 0;
  });
  const share = unaffected.length === 0 ? file : `A part of ${file}`;
  if (causes.size > 0) options.onNote?.(`${share} is measured, because it uses ${namesInShort([...causes])}.`);
  return unaffected;
}

interface Trial {
  readonly side: Side;
  readonly realFolder: string;
  readonly exercised: Exercised;
  /** The changed paths that the run has used. */
  readonly used: readonly ChangedPath[];
}

function interpret({ side, realFolder, exercised, used }: Trial, findings: Findings): Reach {
  const changes = used.map((each) => ({
    path: each.path,
    realPath: join(realFolder, each.path),
    source: findings.readSource(each),
  }));
  const reach = findReach(side, exercised, changes);
  for (const { path } of used) findings.read.add(path);
  for (const path of reach.opaque) findings.opaque.add(path);
  for (const path of reach.hot) findings.hot.add(path);
  return reach;
}

/** Runs a file in one tree. */
async function runSide(
  side: Side,
  file: string,
  wanted: readonly string[],
  changed: readonly ChangedPath[],
  { trees, clock, signal, isBrief = false }: AffectedOptions,
): Promise<Trial> {
  const { folder, project } = trees[side];
  const { checkout } = trees;
  const own = changed.filter((each) => each[side] !== undefined);
  for (const { path } of own) markUnread(join(folder, path));
  // vitest lists all folders when it starts, which says nothing about this file.
  if (await startVitestFor(project, file, checkout))
    for (const each of own) if (each[side]?.isDirectory()) markUnread(join(folder, each.path));
  await using cleanup = new AsyncDisposableStack();
  const process = new BenchmarkProcess({ side, folder: project, checkout, core: undefined, clock, signal });
  cleanup.defer(() => process.close());
  const realFolder = realpathSync(folder);
  const modules = own.filter(isOwnModule).map(({ path }) => join(realFolder, path));
  const exercised = await process.ask({ do: 'exercise', file, names: wanted, modules, isBrief }, 'exercised');
  const inTree = (path: string) => relative(realFolder, attempt(() => realpathSync(path)) ?? path);
  const probed = new Set(exercised.probed.map(inTree));
  const copied = exercised.copied.map(inTree).filter((path) => !path.startsWith('..'));
  const isProbed = ({ path, base, head }: ChangedPath) => probed.has(path) && !(base?.isDirectory() && head?.isDirectory());
  const isUsed = (each: ChangedPath): boolean =>
    (each[side] !== undefined && wasRead(join(folder, each.path))) ||
    isProbed(each) ||
    copied.some((source) => isWithin(source, each.path));
  return { side, realFolder, exercised, used: changed.filter(isUsed) };
}
