// Runs a bisection: compares the two ends, chooses the figure that got worse, and searches for its commit.

import { discardFolder } from '../../../runtime/clean-up.ts';
import { ExpectedError } from '../../../runtime/exit-code.ts';
import { namesInShort, plural } from '../../../runtime/numbers.ts';
import { makeTemporaryFolder } from '../../../runtime/temporary-folder.ts';
import { subjectsOf } from '../../compare/rounds/judge-series.ts';
import type { Series } from '../../compare/rounds/play-rounds.ts';
import type { Bisect, BisectComparison } from '../../result/documents/bisect.ts';
import type { TimedRow } from '../../result/documents/rows.ts';
import type { GateOptions } from '../gate-options.ts';
import { hasRegression } from '../gate-verdict.ts';
import type { GateOutcome } from '../prepared-gate.ts';
import type { CommonBenchmark } from '../subjects/benchmarks/benchmarks.ts';
import type { CommitRange } from '../trees/commit-range.ts';
import { runInTree } from '../trees/run-in-tree.ts';
import type { Tree } from '../trees/trees.ts';
import { type BisectFindings, describeBisect } from './bisect-document.ts';
import { findExperiment, findFigureId, findRise, listWorseFigures } from './figure.ts';
import { compareCommits, GateInstrument, type SharedGateOptions } from './gate-instrument.ts';
import { openGitHistory } from './git-history.ts';
import { isComplete, mayInstallLean, removeDevDependencies } from './lean-install.ts';
import { chooseLentFiles, lendFiles } from './lend-files.ts';
import { searchCommits } from './search.ts';
import { makePathFilter } from './used-paths.ts';

export interface BisectOptions extends Omit<GateOptions, 'base' | 'head' | 'search'> {
  readonly range: CommitRange;
  /** Text that the id of the figure must contain. Default: any figure. */
  readonly figure?: string | undefined;
  /** Receives each comparison after that of the two ends. */
  readonly onComparison: (comparison: BisectComparison) => void;
}

interface BenchmarkUse {
  readonly benchmark: CommonBenchmark;
  readonly paths: readonly string[];
}

interface ComparedEnds {
  readonly ends: GateOutcome | ExpectedError;
  /** By the id of each benchmark that had trial runs. */
  readonly uses: ReadonlyMap<string, BenchmarkUse>;
  /** The options with which the other commits are compared too. */
  readonly shared: SharedGateOptions;
}

/** Resolves also after an interruption, and if an end cannot be measured. @throws TreeError if git fails */
export async function runBisect(options: BisectOptions): Promise<Bisect> {
  const { clock, signal } = options;
  const startedWallMs = clock.wallTime();
  const comparisons: BisectComparison[] = [];
  const onComparison = (comparison: BisectComparison): void => {
    comparisons.push(comparison);
    options.onComparison(comparison);
  };
  await using cleanup = new AsyncDisposableStack();
  const installs = cleanup.adopt(makeTemporaryFolder('gate'), discardFolder);
  const findings = await findCommit({ ...options, onComparison }, installs).catch((error: unknown): BisectFindings => {
    if (!signal.aborted) throw error;
    return { kind: 'unmeasured', reason: 'the two ends have not been compared' };
  });
  return describeBisect(findings, { ...options, comparisons, startedWallMs });
}

async function findCommit(options: BisectOptions, installs: string): Promise<BisectFindings> {
  const { range, figure: wanted = '', clock, signal, onNote } = options;
  const { root, from, to } = range;
  const inGood = await listTracked(root, from.id, signal);
  const lent = await chooseLentFiles({ ...options, root, inGood, sharesSuites: options.shareSuites });
  if (lent.benchmarks.length > 0) onNote?.(`Every commit gets ${namesInShort(lent.benchmarks)} from the working tree.`);
  const share = (isLean: boolean): SharedGateOptions => {
    const editTree = async ({ folder, project }: Tree): Promise<void> => {
      await lendFiles(lent, root, folder);
      if (isLean) await removeDevDependencies(project);
    };
    return { ...options, shareSuites: false, search: { purpose: 'judge', installs, editTree } };
  };
  const lean = (await mayInstallLean(options)) ? await compareEnds(options, share(true)) : undefined;
  const suffices = lean !== undefined && !(lean.ends instanceof ExpectedError) && isComplete(lean.ends.gate);
  if (lean !== undefined && !suffices)
    onNote?.('The benchmarks fail without the development dependencies, so those are installed.');
  const { ends, uses, shared } = suffices ? lean : await compareEnds(options, share(false));
  if (ends instanceof ExpectedError) return { kind: 'unmeasured', reason: ends.message };
  const { gate, series = [] } = ends;
  const worse = listWorseFigures(gate);
  const change = worse.find((each) => findFigureId(each) === wanted) ?? worse.find((each) => findFigureId(each).includes(wanted));
  const others = worse.filter((each) => each !== change).map(findFigureId);
  if (change === undefined) return { kind: 'not worse', gate, others, wanted: options.figure };

  onNote?.(`${findFigureId(change)} got worse. Searching ${plural(range.commits.length, 'commit')}.`);
  const use = uses.get(findExperiment(change));
  const tracked = inGood.union(await listTracked(root, to.id, signal));
  const history = openGitHistory({ root, mayUse: makePathFilter({ used: use?.paths, tracked }), clock, signal });
  const instrument = new GateInstrument({ change, series, benchmark: use?.benchmark }, shared, options.onComparison);
  const whole = { from: from.id, to: to.id, rise: findRise(change), evidence: change };
  return { kind: 'searched', gate, change, others, result: await searchCommits(whole, { history, instrument, signal }) };
}

async function compareEnds({ range, figure = '', minChange }: BisectOptions, shared: SharedGateOptions): Promise<ComparedEnds> {
  const uses = new Map<string, BenchmarkUse>();
  const onUse = (benchmark: CommonBenchmark, paths: readonly string[]): void => void uses.set(benchmark.id, { benchmark, paths });
  // The verdict on memory or on a whole load may come first, but the time of a benchmark or a route says more.
  const isWanted = ({ id, measure, isTotal }: TimedRow): boolean =>
    id === figure || (id.includes(figure) && measure === 'time' && isTotal !== true);
  const isEnough = (series: readonly Series[]): boolean =>
    hasRegression(subjectsOf(series, 'the budget').filter(isWanted), { minChange });
  const ends = await compareCommits(range.from.id, range.to.id, { ...shared, onUse, search: { ...shared.search, isEnough } });
  return { ends, uses, shared };
}

async function listTracked(root: string, commit: string, signal: AbortSignal): Promise<Set<string>> {
  const listed = await runInTree('git', ['ls-tree', '-r', '-z', '--name-only', commit], { cwd: root, signal });
  return new Set(listed.split('\0'));
}
