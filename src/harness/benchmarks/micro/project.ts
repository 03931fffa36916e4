// Measures all benchmarks of a project. Each repeat of each benchmark with a time has a child process of its own.

import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { type Cancel, systemClock } from '../../../runtime/clock.ts';
import { formatDuration } from '../../../runtime/duration.ts';
import { inLanes } from '../../../runtime/lanes.ts';
import { sourcePath } from '../../../runtime/package-files.ts';
import { describeEnd, startProgram } from '../../../runtime/program.ts';
import { LONG_STEP_MS, RAISE_STEP_TIMEOUT, raisedTimeoutMs, stepTimeoutMs } from '../../../runtime/step-timeout.ts';
import { findQuietSpread, MAX_SETTLED_SPREAD, type Microbenchmark } from '../../result/parts/microbenchmarks.ts';
import { benchmarkFiles, type Skipped } from './discover.ts';
import type { FileJob, FileNews, FoundSuites, RepeatPlan } from './file-program.ts';
import { type Listing, NODE_FLAGS } from './load.ts';
import { failed } from './doubts.ts';
import { canContain, isExcludedBy } from './filter.ts';
import { suiteNameFor } from './names.ts';
import { kindOf } from './file-kind.ts';
import { mayMatch } from './may-match.ts';
import type { ListedBenchmark } from './names.ts';
import { countRepeats, joinRepeats } from './repeats.ts';
import { chooseTimeLimitMs, type MicroProgress } from './runner.ts';
import { serveVitest } from './runners/vitest-servers.ts';

const PROGRAM = sourcePath('harness/benchmarks/micro/file-program.ts');

/** A benchmark file's process times out if it sends no message for this long, plus the time for measuring one benchmark. */
const SILENCE_MS = 60_000;

/** Suites whose untimed benchmarks a quick run measures at once. Counts and CPU times suffer little from a neighbour. */
const QUICK_LANES = 2;

export interface ProjectProgress extends MicroProgress {
  /** Index of the repeat, from 0. `result` covers all repeats so far. */
  readonly repeatIndex: number;
  readonly repeatCount: number;
}

export interface ProjectOptions {
  /** Time for each benchmark, which its repeats share. */
  readonly timeBudgetMs: number;
  /** Whether a benchmark ends once two repeats agree, and untimed benchmarks run side by side. Default: false. */
  readonly isQuick?: boolean | undefined;
  readonly filter?: string;
  readonly patterns: readonly string[] | undefined;
  readonly onProgress?: (progress: ProjectProgress) => void;
  readonly signal: AbortSignal;
}

interface Repeat {
  readonly plan: RepeatPlan;
  /** The benchmarks to measure. Undefined means all that have a time and pass the filter. */
  readonly ids: readonly string[] | undefined;
  /** Whether the benchmarks are only counted or sized, and so share a process. */
  readonly isUntimed: boolean;
  readonly onProgress: (progress: MicroProgress) => void;
  readonly onUntimed: (id: string) => void;
}

interface SuiteStep {
  readonly name: string;
  run(repeat: Repeat): Promise<Microbenchmark[]>;
}

export interface MeasuredProject {
  /** The results include a failed entry for each broken file. */
  readonly results: Microbenchmark[];
  readonly skipped: readonly Skipped[];
  readonly suites: readonly string[];
}

export async function measureProject(project: string, options: ProjectOptions): Promise<MeasuredProject> {
  await using cleanup = new AsyncDisposableStack();
  cleanup.use(serveVitest(options.signal));
  const { filter = '' } = options;
  const all = await benchmarkFiles(project, options.patterns);
  const found = await findSuites(project, all.files, options);
  const broken = [...found.broken];
  const skipped = [...all.skipped];
  const passedOver: string[] = [];
  const steps = found.suites.map((suite): SuiteStep => ({
    name: suite.name,
    run: async (repeat) => (canContain(suite.name, filter) ? measureSuite(project, suite.file, options, repeat) : []),
  }));
  const loaded = new Set([...found.suites, ...found.broken].map(({ file }) => file));
  const list = async (file: string): Promise<void> => {
    let listing = undefined as Listing | undefined;
    const error = await runJob({ do: 'list', project, file, filter }, options, (news) => {
      if (news.is === 'listed') listing = news.listing;
    });
    if (error !== undefined) broken.push({ file, reason: error });
    if (listing === undefined) return;
    const listed = listing;
    skipped.push(...listed.notes.map((reason) => ({ file, reason })));
    if (!canContain(listed.suite, filter)) passedOver.push(listed.suite);
    if (listed.benchmarks.length === 0) return;
    if (steps.some(({ name }) => name === listed.suite))
      broken.push({
        file,
        reason: `${file} calls its suite '${listed.suite}', as another file does: rename one of the two suites`,
      });
    else steps.push({ name: listed.suite, run: (repeat) => measureFile(project, file, listed, options, repeat) });
  };
  for (const file of all.files.filter((each) => !loaded.has(each))) {
    if (mayMatch(project, file, filter)) await list(file);
    else passedOver.push(suiteNameFor(file));
  }
  steps.sort((a, b) => (a.name < b.name ? -1 : 1));
  const results = await repeatSuites(steps, options);
  const hasMatch = results.length > 0;
  for (const { file, reason } of broken)
    if (hasMatch && isExcludedBy(filter, file))
      skipped.push({ file, reason: `the filter excludes it, and it is broken: ${reason}` });
    else results.push(failed(file, reason));
  return { results, skipped, suites: [...steps.map(({ name }) => name), ...passedOver] };
}

/** Loads the suites in a child process, because a file may hold a port or a lock from the moment that it is loaded. */
async function findSuites(project: string, files: readonly string[], options: ProjectOptions): Promise<FoundSuites> {
  let found: FoundSuites = { suites: [], broken: [] };
  if (!files.some((file) => kindOf(join(project, file)).is === 'suite')) return found;
  // If a file ends this process, each file is listed on its own, which names the broken one.
  await runJob({ do: 'discover', project, patterns: options.patterns }, options, (news) => {
    if (news.is === 'discovered') found = news.found;
  });
  return found;
}

interface SuiteProgress {
  readonly step: SuiteStep;
  readonly results: Microbenchmark[];
  /** Ids of the benchmarks that the first repeat has left out, because they are only counted or sized. */
  readonly untimed: string[];
}

/**
 * Goes through all suites for each repeat, so that the repeats of a benchmark meet the machine at different times. Benchmarks
 * without a time come last, in processes whose heap the others have not filled.
 */
async function repeatSuites(steps: readonly SuiteStep[], options: ProjectOptions): Promise<Microbenchmark[]> {
  const repeatCount = countRepeats(options.timeBudgetMs);
  const common = {
    timeBudgetMs: options.timeBudgetMs / repeatCount,
    timeLimitMs: chooseTimeLimitMs(options.timeBudgetMs),
    warmsUp: repeatCount > 1,
  };
  const suites = steps.map((step): SuiteProgress => ({ step, results: [], untimed: [] }));
  const joinAll = ({ results }: SuiteProgress) => [...Map.groupBy(results, ({ id }) => id).values()].map(joinRepeats);
  const run = async (
    suite: SuiteProgress,
    ids: Repeat['ids'],
    repeat: Pick<ProjectProgress, 'repeatIndex' | 'repeatCount'>,
  ): Promise<void> => {
    if (options.signal.aborted || ids?.length === 0) return;
    const { step, results, untimed } = suite;
    const onProgress = ({ result: own, ...place }: MicroProgress): void => {
      const result = own && joinRepeats([...results.filter(({ id }) => id === own.id), own]);
      const position = { suiteIndex: suites.indexOf(suite), suiteCount: suites.length, ...repeat };
      options.onProgress?.({ ...place, ...position, ...(result && { result }) });
    };
    const plan = { ...common, isFirst: repeat.repeatIndex === 0 };
    const onUntimed = (id: string): void => void untimed.push(id);
    results.push(...(await step.run({ plan, ids, isUntimed: ids === untimed, onProgress, onUntimed })));
  };
  const needsRepeat = (each: Microbenchmark): boolean => {
    if (each.nanoseconds === undefined) return false;
    const spread = findQuietSpread(each);
    return options.isQuick !== true || spread === undefined || spread > MAX_SETTLED_SPREAD;
  };
  for (let repeatIndex = 0; repeatIndex < repeatCount; repeatIndex++)
    for (const suite of suites) {
      const again =
        repeatIndex === 0
          ? undefined
          : joinAll(suite)
              .filter(needsRepeat)
              .map(({ id }) => id);
      await run(suite, again, { repeatIndex, repeatCount });
    }
  const lanes = options.isQuick === true ? Math.min(QUICK_LANES, availableParallelism()) : 1;
  await inLanes(suites, lanes, (suite) => run(suite, suite.untimed, { repeatIndex: 0, repeatCount: 1 }));
  return suites.flatMap(joinAll);
}

async function measureSuite(project: string, file: string, options: ProjectOptions, repeat: Repeat): Promise<Microbenchmark[]> {
  const { filter = '' } = options;
  const { plan, ids, isUntimed } = repeat;
  // The first process of a suite tells which other benchmarks it has.
  const batches = ids === undefined || isUntimed ? [ids] : ids.map((id) => [id]);
  const all: Microbenchmark[] = [];
  for (const [at, batch] of batches.entries()) {
    let results: Microbenchmark[] = [];
    const error = await runJob({ do: 'measure-suite', project, file, filter, ids: batch, ...plan }, options, (news) => {
      if (news.is === 'measured-suite') results = news.results;
      if (news.is === 'left-out' && news.benchmark.isTimed) batches.push([news.benchmark.id]);
      if (news.is === 'left-out' && !news.benchmark.isTimed) repeat.onUntimed(news.benchmark.id);
      if (news.is !== 'progress') return;
      if (news.progress.result !== undefined) results.push(news.progress.result);
      repeat.onProgress(isUntimed ? news.progress : { ...news.progress, benchmarkIndex: at, benchmarkCount: batches.length });
    });
    all.push(...results);
    if (error !== undefined) all.push(failed(file, error));
  }
  return all;
}

async function measureFile(
  project: string,
  file: string,
  listing: Listing,
  options: ProjectOptions,
  { plan, ids, onProgress }: Repeat,
): Promise<Microbenchmark[]> {
  const { suite } = listing;
  const { filter = '' } = options;
  const benchmarks = listing.benchmarks.filter(
    ({ name }) => ids?.includes(`${suite}/${name}`) ?? `${suite}/${name}`.includes(filter),
  );
  const measure = async (benchmark: ListedBenchmark, only: string | undefined): Promise<Microbenchmark | undefined> => {
    let result: Microbenchmark | undefined;
    const error = await runJob({ do: 'measure', project, file, only, suite, benchmark, ...plan }, options, (news) => {
      if (news.is === 'measured') result = news.result;
    });
    // An error after the benchmark is ignored: the listing has reported those of the whole file.
    if (result !== undefined || options.signal.aborted) return result;
    const missing = `${file} defined this benchmark at first, but not when it was loaded again: define the same benchmarks on every load`;
    return failed(`${suite}/${benchmark.name}`, error ?? missing);
  };
  const results: Microbenchmark[] = [];
  for (const [benchmarkIndex, benchmark] of benchmarks.entries()) {
    if (options.signal.aborted) break;
    const id = `${suite}/${benchmark.name}`;
    const place = { id, suiteIndex: 0, suiteCount: 1, benchmarkIndex, benchmarkCount: benchmarks.length };
    onProgress(place);
    let result = await measure(benchmark, benchmark.key);
    // The benchmark may need what a call of an earlier one leaves behind.
    if (result?.status === 'failed' && benchmark !== listing.benchmarks[0]) result = await measure(benchmark, undefined);
    if (result === undefined) break;
    results.push(result);
    onProgress({ ...place, result });
  }
  return results;
}

/** Runs the job in a child process. Resolves when the process has ended, with the reason if the job failed. */
async function runJob(
  job: FileJob,
  { signal, timeBudgetMs }: ProjectOptions,
  onNews: (news: FileNews) => void,
): Promise<string | undefined> {
  if (signal.aborted) return undefined;
  const isSuite = job.do === 'measure-suite';
  const subject = job.do === 'discover' ? 'a file that exports a suite' : job.file;
  const program = startProgram([process.execPath, ...NODE_FLAGS, PROGRAM], {
    cwd: job.project,
    stdio: ['ignore', isSuite ? 'inherit' : 'ignore', 'pipe', 'ipc'],
    detached: true,
    signal,
  });
  const { child } = program;
  if (isSuite) child.stderr?.pipe(process.stderr, { end: false });
  // A suite may take long to prepare.
  const limitMs = (isSuite ? stepTimeoutMs(LONG_STEP_MS) : raisedTimeoutMs(SILENCE_MS)) + 20 * timeBudgetMs;
  let outcome = undefined as { readonly error?: string } | undefined;
  const startTimer = (): Cancel =>
    systemClock.schedule(limitMs, () => {
      outcome ??= {
        error: `${subject} made no progress within ${formatDuration(limitMs)}. Look in it for an endless loop, or a promise that never settles. ${RAISE_STEP_TIMEOUT}`,
      };
      void program.stop();
    });
  let cancelTimer = startTimer();
  child.on('message', (news: FileNews) => {
    cancelTimer();
    cancelTimer = startTimer();
    if (news.is === 'failed' || news.is === 'ended') outcome = news.is === 'failed' ? news : {};
    else onNews(news);
  });
  child.send(job, () => {});
  const end = await program.ended;
  cancelTimer();
  if (outcome !== undefined || signal.aborted) return outcome?.error;
  return `${subject} ended its process (${describeEnd(end)}) ${program.stderrTail()}`.trim();
}
