// Measures all benchmarks of a project: suites in this process, and every other benchmark file in a child process of its own.

import { type Cancel, systemClock } from '../../../runtime/clock.ts';
import { sourcePath } from '../../../runtime/package-files.ts';
import { describeEnd, startProgram } from '../../../runtime/program.ts';
import type { Microbenchmark } from '../../result/schema.ts';
import { discoverSuites, type Skipped } from './discover.ts';
import type { FileJob, FileNews } from './file-program.ts';
import { type Listing, NODE_FLAGS } from './load.ts';
import { failed } from './doubts.ts';
import { canContain, isExcludedBy, matchesFilter } from './filter.ts';
import { type MicroOptions, runSuites } from './runner.ts';
import { serveVitest } from './runners/vitest-servers.ts';

const PROGRAM = sourcePath('harness/benchmarks/micro/file-program.ts');

/** A benchmark file's process times out if it sends no message for this long, plus the time for measuring one benchmark. */
const SILENCE_MS = 60_000;

export interface ProjectOptions extends MicroOptions {
  readonly timeBudgetMs: number;
  readonly filter?: string;
  readonly patterns: readonly string[] | undefined;
  readonly signal: AbortSignal;
}

export interface MeasuredProject {
  /** The results include a failed entry for each broken file. */
  readonly results: Microbenchmark[];
  readonly skipped: readonly Skipped[];
  readonly suites: readonly string[];
}

export async function measureProject(project: string, options: ProjectOptions): Promise<MeasuredProject> {
  await using cleanup = new AsyncDisposableStack();
  cleanup.use(serveVitest());
  const { filter = '', signal } = options;
  const found = await discoverSuites(project, options.patterns);
  const broken = found.errors.map(({ file, message }): Skipped => ({ file, reason: message }));
  const skipped = [...found.skipped];
  const passedOver: string[] = [];
  const steps = found.suites.map((suite) => ({ name: suite.name, run: (own: ProjectOptions) => runSuites([suite], own) }));
  for (const file of found.others) {
    let listing = undefined as Listing | undefined;
    const error = await runJob({ do: 'list', project, file, filter }, options, (news) => {
      if (news.is === 'listed') listing = news.listing;
    });
    if (error !== undefined) broken.push({ file, reason: error });
    if (listing === undefined) continue;
    const listed = listing;
    skipped.push(...listed.notes.map((reason) => ({ file, reason })));
    if (!canContain({ name: listed.suite, formerName: listed.formerSuite }, filter)) passedOver.push(listed.suite);
    if (listed.benchmarks.length === 0) continue;
    if (steps.some(({ name }) => name === listed.suite))
      broken.push({
        file,
        reason: `${file} calls its suite '${listed.suite}', as another file does: rename one of the two suites`,
      });
    else steps.push({ name: listed.suite, run: (own) => measureFile(project, file, listed, own) });
  }
  const results: Microbenchmark[] = [];
  steps.sort((a, b) => (a.name < b.name ? -1 : 1));
  for (const [suiteIndex, { run }] of steps.entries()) {
    const onProgress: MicroOptions['onProgress'] = (step) =>
      options.onProgress?.({ ...step, suiteIndex, suiteCount: steps.length });
    if (!signal.aborted) results.push(...(await run({ ...options, onProgress })));
  }
  const hasMatch = results.length > 0;
  for (const { file, reason } of broken)
    if (hasMatch && isExcludedBy(filter, file))
      skipped.push({ file, reason: `the filter excludes it, and it is broken: ${reason}` });
    else results.push(failed(file, reason));
  return { results, skipped, suites: [...steps.map(({ name }) => name), ...passedOver] };
}

async function measureFile(project: string, file: string, listing: Listing, options: ProjectOptions): Promise<Microbenchmark[]> {
  const { suite } = listing;
  const { filter = '', timeBudgetMs, onProgress } = options;
  const benchmarks = listing.benchmarks.filter(({ name, formerId }) =>
    matchesFilter({ id: `${suite}/${name}`, formerId }, filter),
  );
  if (benchmarks.length === 0) return [];
  const results: Microbenchmark[] = [];
  const error = await runJob({ do: 'measure', project, file, suite, benchmarks, timeBudgetMs }, options, (news) => {
    const place = { suiteIndex: 0, suiteCount: 1, benchmarkIndex: results.length, benchmarkCount: benchmarks.length };
    if (news.is === 'begun') onProgress?.({ ...place, id: news.id });
    if (news.is !== 'measured') return;
    results.push(news.result);
    onProgress?.({ ...place, id: news.result.id, result: news.result });
  });
  if (options.signal.aborted) return results;
  const missing = benchmarks.map(({ name }) => `${suite}/${name}`).filter((id) => !results.some((result) => result.id === id));
  if (error !== undefined && missing.length === 0) return [...results, failed(file, error)];
  return [
    ...results,
    ...missing.map((id) =>
      failed(
        id,
        error ??
          `${file} defined this benchmark at first, but not when it was loaded again: define the same benchmarks on every load`,
      ),
    ),
  ];
}

/** Runs the job in a child process. Resolves when the process has ended, with the reason if the job failed. */
async function runJob(
  job: FileJob,
  { signal, timeBudgetMs }: ProjectOptions,
  onNews: (news: FileNews) => void,
): Promise<string | undefined> {
  if (signal.aborted) return undefined;
  const program = startProgram([process.execPath, ...NODE_FLAGS, PROGRAM], {
    cwd: job.project,
    stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
    detached: true,
    signal,
    killSignal: 'SIGKILL',
  });
  const { child } = program;
  const limitMs = SILENCE_MS + 20 * timeBudgetMs;
  let outcome = undefined as { readonly error?: string } | undefined;
  const startTimer = (): Cancel =>
    systemClock.schedule(limitMs, () => {
      outcome ??= {
        error: `${job.file} made no progress within ${limitMs} ms. Look in it for an endless loop, or a promise that never settles`,
      };
      child.kill('SIGKILL');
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
  return `${job.file} ended its process (${describeEnd(end)}) ${program.stderrTail()}`.trim();
}
