// Runs a file of benchmarks in this process, whichever runner it was written for. A process can
// take any number of suites, but only one file for another runner.

import { basename, dirname, join, relative } from 'node:path';
import { attempt } from '../../../runtime/attempt.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import { readSavedTextSync } from '../../../runtime/saved-text.ts';
import { type FileKind, kindOf, listRelativeImports, NAMED_BENCHMARK } from './file-kind.ts';
import { canContain } from './filter.ts';
import { nameGroups } from './groups.ts';
import { type ListedBenchmark, nameBenchmarks, suiteNameFor } from './names.ts';
import { getReady, type ReadyBenchmark } from './ready-benchmark.ts';
import { hookModules } from './runners/module-hooks.ts';
import { type Offer, offers } from './runners/offers.ts';
import { runScript } from './runners/script.ts';
import { chooseVitest } from './runners/vitest-project.ts';
import type { Suite } from './benchmark.ts';
import { loadSuite, SuiteError, suiteOf } from './suite-file.ts';

/** Node's flags for a process that calls `runFile`. vitest's use of `import.meta.resolve` needs this flag. */
export const NODE_FLAGS = ['--experimental-import-meta-resolve'];

export interface BenchmarkFile {
  readonly project: string;
  /** Path of the benchmark file, relative to the project. */
  readonly file: string;
  /** Path of the user's checkout. Loading modules from there is refused, because they may not match the measured commit. */
  readonly forbidden?: string | undefined;
  /** Key of the only benchmark that will be measured. The file's runner then calls no other one (see `Offers.only`). */
  readonly only?: string | undefined;
}

/**
 * Runs a benchmark file, and calls `visit` for each benchmark while the file's set-up is in place.
 * @param wants decides by name whether to prepare a suite, which may take long
 * @returns the suite, if the file exports one
 * @throws SuiteError, or what a suite's `prepare` or `close` throws
 */
export async function runFile(
  place: BenchmarkFile,
  visit: (key: string, offer: Offer) => Promise<void>,
  wants: (suite: string) => boolean = () => true,
): Promise<Suite | undefined> {
  const { project, file, forbidden } = place;
  const kind = kindOf(join(project, file));
  offers.begin(visit, place.only);
  let suite = kind.is === 'suite' ? await loadSuite(project, file, forbidden) : undefined;
  suite ??= await runForeign(place, kind).catch((error: unknown) => {
    if (error instanceof SuiteError) throw error;
    throw new SuiteError(file, `${offers.count === 0 ? 'cannot be loaded' : 'failed'}: ${errorMessage(error)}`, { cause: error });
  });
  if (suite === undefined || !wants(suite.name)) return suite;
  const prepared = await suite.prepare();
  try {
    for (const benchmark of prepared.benchmarks)
      await offers.make({
        path: [benchmark.name],
        counts: benchmark.kind === 'count' ? 'only' : benchmark.count && 'too',
        ...(benchmark.kind === 'sized' && { isSized: true }),
        start: async () => ({ benchmark, stop: async () => {} }),
      });
  } finally {
    await prepared.close?.();
  }
  return suite;
}

/** Matches vitest options that can change what a benchmark does, so that it must not run without vitest. */
const DECISIVE_OPTIONS = /\b(alias|define|plugins|setupFiles|globalSetup|environment|env)(?=\s*:)/;

async function runForeign({ project, file, forbidden }: BenchmarkFile, kind: FileKind): Promise<Suite | undefined> {
  if (kind.is === 'unsupported') return leaveOut(kind.reason);
  const path = join(project, file);
  const isJsx = file.endsWith('x');
  const { vitest, ...root } = chooseVitest(project, dirname(path));
  const isOutdated = (vitest?.major ?? 0) >= 5 && /\bimport\s*\{[^}]*\bbench\b[^}]*\}\s*from\s*['"]vitest['"]/.test(kind.text);
  const withVitest = async () => {
    if (vitest === undefined || isOutdated) return false;
    const { runWithVitest } = await import('./runners/vitest.ts');
    await runWithVitest({ ...root, vitest, project, forbidden }, path);
    return true;
  };
  // Only vitest compiles JSX. A file that imports no runner may get vitest from a helper.
  const isForVitest = kind.is === 'vitest' || (kind.is !== 'script' && (isJsx || importsVitestByHelper(path, kind.text)));
  if (isForVitest && (await withVitest())) return undefined;
  const advice = isOutdated
    ? 'vitest 5 exports no bench(), so take it from the context of a test'
    : 'install vitest in this project';
  if (isJsx)
    return leaveOut(
      kind.is === 'script'
        ? 'JSX is compiled only in files for vitest: move the JSX out of this file, or write its benchmarks with vitest'
        : `JSX needs vitest itself: ${advice}`,
    );
  const option = isForVitest && DECISIVE_OPTIONS.exec(readTextOrEmpty(root.configuration))?.[0];
  if (option) throw new Error(`${option} in ${relative(project, root.configuration ?? '')} needs vitest itself: ${advice}`);
  hookModules({ root: project, forbidden });
  const standIn = await import('./runners/without-vitest.ts');
  if (kind.is !== 'script') standIn.standIn(advice);
  const suite = suiteOf(file, await runScript(path));
  if (suite === undefined) await standIn.offerDeclared();
  return suite;
}

function leaveOut(reason: string): undefined {
  offers.notes.add(reason);
}

function readTextOrEmpty(path: string | undefined): string {
  return (path === undefined ? undefined : attempt(() => readSavedTextSync(path))) ?? '';
}

/** Whether the file imports, by a relative path, a module that imports vitest. */
function importsVitestByHelper(path: string, text: string): boolean {
  return listRelativeImports(path, text).some((each) => /\bfrom\s*['"]vitest['"]/.test(readTextOrEmpty(each)));
}

export interface Listing {
  readonly suite: string;
  readonly benchmarks: readonly ListedBenchmark[];
  /** Reasons why the file, or a part of it, is skipped. These are not errors. */
  readonly notes: readonly string[];
  /** Whether this process can list another file. */
  readonly isReusable: boolean;
}

/**
 * Lists a file's benchmarks. Does not prepare a suite that cannot match `filter`.
 * @throws as `runFile` does
 */
export async function listFile(place: BenchmarkFile, filter = ''): Promise<Listing> {
  const { project, file } = place;
  const kind = kindOf(join(project, file));
  const empty = { suite: suiteNameFor(file), benchmarks: [], notes: [] };
  // Files that export no suite are named after their path, so they can be filtered without loading them. Only a suite chooses its
  // own name.
  if (kind.is !== 'suite' && kind.is !== 'unknown' && !canContain(empty.suite, filter)) return { ...empty, isReusable: true };
  const found: Offer[] = [];
  const suite = await runFile(
    place,
    async (_, offer) => void found.push(offer),
    (each) => canContain(each, filter),
  );
  if (suite !== undefined) {
    const benchmarks = found.map(({ path: [name = ''], counts, isSized }) => ({ name, counts, isSized, key: name }));
    return { ...empty, suite: suite.name, benchmarks, isReusable: kind.is === 'suite' };
  }
  const isSilent = found.length + offers.notes.size === 0 && NAMED_BENCHMARK.test(basename(file));
  const notes = isSilent
    ? [
        'it exports no suite, and runs no benchmark of vitest, tinybench, mitata or Benchmark.js. Add a benchmark to the file, or rename the file if it is not meant to have one',
      ]
    : [...offers.notes];
  const groups = nameGroups(found.map(({ declaredIn }) => declaredIn));
  const benchmarks = nameBenchmarks(found).map((each, at) => ({ ...each, rankedIn: groups[at] }));
  return { ...empty, benchmarks, notes, isReusable: false };
}

export interface LoadedBenchmark {
  readonly benchmark: ReadyBenchmark;
  /** Runs the hooks that end the benchmark, and the rest of its file. */
  close(): Promise<void>;
}

/**
 * Sets the benchmark up and calls it once. Resolves with undefined if the file lacks it. Call at most once per process.
 * @param key the benchmark's key from `listFile`
 */
export async function loadBenchmark(place: BenchmarkFile, key: string): Promise<LoadedBenchmark | undefined> {
  const reached = Promise.withResolvers<Offer | undefined>();
  const released = Promise.withResolvers<void>();
  const ended = runFile(place, async (each, offer) => {
    if (each !== key) return;
    reached.resolve(offer);
    await released.promise;
  });
  ended.then(() => reached.resolve(undefined), reached.reject);
  const offer = await reached.promise;
  if (offer === undefined) return undefined;
  await using cleanup = new AsyncDisposableStack();
  cleanup.defer(async () => {
    released.resolve();
    // Ignore errors from the rest of the file, because `listFile` has already reported them.
    await ended.catch(() => {});
  });
  const started = await offer.start();
  cleanup.defer(() => started.stop());
  const benchmark = await getReady(started.benchmark);
  const later = cleanup.move();
  return { benchmark, close: () => later.disposeAsync() };
}
