// Child process that finds a project's suites, lists one file, or measures one benchmark. V8 compiles a function for the
// values that it has seen, so a benchmark in a shared process would be slowed by those before it.
//
// Started in the project's folder with an IPC channel. Handles one `FileJob`, and then exits.

import { systemClock } from '../../../runtime/clock.ts';
import type { Microbenchmark } from '../../result/schema.ts';
import type { ListedBenchmark } from './names.ts';
import { type BenchmarkFile, listFile, type Listing, runFile } from './load.ts';
import { failed } from './doubts.ts';
import { OwnTime } from './own-time.ts';
import { type LeftOut, type MicroOptions, type MicroProgress, runSuites } from './runner.ts';
import { MachineSpeed } from './yardstick.ts';
import { known } from '../../../runtime/assert.ts';
import type { Benchmark } from './benchmark.ts';
import { watchCompilerTime } from './compiler-time.ts';
import type { Skipped } from './discover.ts';
import { loadSuite } from './suite-file.ts';
import { BenchmarkWarmer } from './warm-up.ts';

/** One repeat of the benchmarks of a file. */
export interface RepeatPlan {
  readonly timeBudgetMs: number;
  readonly timeLimitMs: number;
  /** Whether each benchmark first runs until it is warm. */
  readonly warmsUp: boolean;
  /** Whether benchmarks with a time are counted too. */
  readonly isFirst: boolean;
}

interface SuiteJob extends BenchmarkFile, RepeatPlan {
  readonly do: 'measure-suite';
  readonly filter: string;
  /** The benchmarks to measure. If undefined, the first one with a time is measured, and the others are reported as left out. */
  readonly ids: readonly string[] | undefined;
}

export type FileJob =
  | { readonly do: 'discover'; readonly project: string; readonly patterns: readonly string[] | undefined }
  | (BenchmarkFile & { readonly do: 'list'; readonly filter: string })
  | (BenchmarkFile & RepeatPlan & { readonly do: 'measure'; readonly suite: string; readonly benchmark: ListedBenchmark })
  | SuiteJob;

export interface FoundSuites {
  readonly suites: readonly { readonly name: string; readonly file: string }[];
  readonly broken: readonly Skipped[];
}

export type FileNews =
  | { readonly is: 'discovered'; readonly found: FoundSuites }
  | { readonly is: 'progress'; readonly progress: MicroProgress }
  | { readonly is: 'measured-suite'; readonly results: Microbenchmark[] }
  | { readonly is: 'left-out'; readonly benchmark: LeftOut }
  | { readonly is: 'listed'; readonly listing: Listing }
  | { readonly is: 'measured'; readonly result: Microbenchmark }
  | { readonly is: 'failed'; readonly error: string }
  | { readonly is: 'ended' };

// The benchmark file, or its runner, may replace `process.send` and `process.exit`.
const send = process.send?.bind(process);
const exit = process.exit.bind(process);
const tell = (news: FileNews) => new Promise((resolve) => send?.(news, resolve));

async function carryOut(job: FileJob): Promise<unknown> {
  if (job.do === 'discover') return tell({ is: 'discovered', found: await findSuites(job.project, job.patterns) });
  if (job.do === 'list') return tell({ is: 'listed', listing: await listFile(job, job.filter) });
  using ownTime = new OwnTime(systemClock);
  using machine = new MachineSpeed(ownTime.now);
  const { timeBudgetMs, timeLimitMs } = job;
  const clocks = { clock: systemClock, now: ownTime.now, compilerMs: watchCompilerTime() };
  const warmer = job.warmsUp ? new BenchmarkWarmer(timeBudgetMs, clocks) : undefined;
  const options = {
    timeBudgetMs,
    timeLimitMs,
    warmer,
    now: ownTime.now,
    speedNow: () => machine.now(),
    watchThread: ownTime.watch,
  };
  if (job.do === 'measure-suite') return await tell({ is: 'measured-suite', results: await measureSuite(job, options) });
  return await runFile(job, async (key, offer) => {
    if (key !== job.benchmark.key) return;
    const { name, rankedIn } = job.benchmark;
    const id = `${job.suite}/${name}`;
    const prepare = async () => {
      const { benchmark, stop } = await offer.start();
      return { benchmarks: [{ ...benchmark, name, ...(rankedIn !== undefined && { group: rankedIn }) }], close: stop };
    };
    // Take the last result: a hook that fails before or after the benchmark adds a failed result.
    const result = (await runSuites([{ name: job.suite, prepare }], options)).at(-1);
    if (result !== undefined) await tell({ is: 'measured', result: { ...result, id } });
  });
}

async function findSuites(project: string, patterns: readonly string[] | undefined): Promise<FoundSuites> {
  const { discoverSuites } = await import('./discover.ts');
  const { suites, errors } = await discoverSuites(project, patterns);
  return { suites, broken: errors.map(({ file, message }) => ({ file, reason: message })) };
}

async function measureSuite({ project, file, filter, ids, isFirst }: SuiteJob, options: MicroOptions): Promise<Microbenchmark[]> {
  // After Ctrl-C, the suite must still stop what it has started.
  const stop = new AbortController();
  process.once('SIGTERM', () => stop.abort());
  const suite = known(await loadSuite(project, file), `${file} exported a suite when it was first loaded`);
  const prepare = async () => {
    const prepared = await suite.prepare();
    if (ids === undefined) return prepared;
    const wanted = prepared.benchmarks.filter(({ name }) => ids.includes(`${suite.name}/${name}`));
    return { benchmarks: isFirst ? wanted : wanted.map(withoutCount), close: () => prepared.close?.() };
  };
  const onProgress = (progress: MicroProgress): void => void tell({ is: 'progress', progress });
  const onLeftOut = ids === undefined ? (benchmark: LeftOut): void => void tell({ is: 'left-out', benchmark }) : undefined;
  return runSuites([{ ...suite, prepare }], { ...options, filter, onProgress, onLeftOut, signal: stop.signal });
}

/** Inherits from the benchmark, because a copy would lose the methods of a class. */
function withoutCount(benchmark: Benchmark): Benchmark {
  return Object.create(benchmark, { count: { value: undefined } }) as Benchmark;
}

process.once('message', (job: FileJob) => {
  void carryOut(job)
    .then(
      () => tell({ is: 'ended' }),
      (error: unknown) => tell({ is: 'failed', error: failed('', error).error ?? '' }),
    )
    .then(() => exit(0));
});
process.on('disconnect', () => exit(0));
