// Finds a project's benchmark files, and files that look like benchmarks but are not run.

import { glob, readdir, stat } from 'node:fs/promises';
import { basename, dirname, join, relative, sep } from 'node:path';
import { attempt } from '../../../runtime/attempt.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import { readSavedTextSync } from '../../../runtime/saved-text.ts';
import { type FileKind, kindOf, listRelativeImports, NAMED_BENCHMARK } from './file-kind.ts';
import { chooseVitest, findRoot, findVitest } from './runners/vitest-project.ts';
import { askVitest } from './runners/vitest-servers.ts';
import type { Suite } from './benchmark.ts';
import { loadSuite, SuiteError } from './suite-file.ts';

/** Files directly in `bench`, and those that vitest treats as benchmarks. */
const DEFAULT_PATTERNS = ['bench/*', '**/*.{bench,benchmark}.*'];

/** Other common places for benchmarks. Files found there are run only if the usual places have none. */
const LIKELY_PATTERNS = ['**/{bench,benches,benchmark,benchmarks,perf}/**/*', '**/*bench*.*'];

const MODULE = /\.([cm]?[jt]s|[jt]sx)$/;
const NO_SUITE = /\.(test|spec|test-d|d)\.[cm]?[jt]sx?$/;

/** Folders that are never searched. */
const DEPENDENCIES = new Set(['node_modules', '.git']);

/** Folders that the default patterns do not search. */
const BUILT = new Set(['dist', 'build', 'coverage', 'results', ...DEPENDENCIES]);

/**
 * Modules that may hold benchmarks, sorted, relative to `project`. Tests and declarations are left
 * out.
 * @param patterns globs of files, or of folders whose own files count. Default: `DEFAULT_PATTERNS`, or else `LIKELY_PATTERNS`
 */
export async function suiteFiles(project: string, patterns: readonly string[] | undefined): Promise<string[]> {
  if (patterns !== undefined) return modulesOf(project, patterns, DEPENDENCIES);
  const usual = await modulesOf(project, DEFAULT_PATTERNS, BUILT);
  if (usual.length > 0 || configuresBenchmarks(project)) return usual;
  return (await modulesOf(project, LIKELY_PATTERNS, BUILT)).filter((file) => usesRunner(join(project, file)));
}

function usesRunner(path: string): boolean {
  const { is, text } = kindOf(path);
  // One file may only export its suites, or the runner, and another one run them.
  if (is === 'unknown') return listRelativeImports(path, text).map(kindOf).some(exportsRunner);
  return is === 'script' || (is === 'vitest' && /(?<![\w.])bench\s*[(.]/.test(text));
}

function exportsRunner({ is, text }: FileKind): boolean {
  return is === 'script' && /^export\b|\bexports\b/m.test(text);
}

async function modulesOf(project: string, patterns: readonly string[], skipped: ReadonlySet<string>): Promise<string[]> {
  const found = new Set<string>();
  const exclude = (path: string) => skipped.has(basename(path));
  const statOf = (path: string) => stat(join(project, path)).catch(() => undefined);
  for await (const path of glob([...patterns], { cwd: project, exclude })) {
    const isFolder = skipped !== BUILT && (await statOf(path))?.isDirectory() === true;
    const paths = isFolder ? (await readdir(join(project, path))).map((name) => join(path, name)) : [path];
    for (const each of paths)
      if (MODULE.test(each) && !NO_SUITE.test(each) && (await statOf(each))?.isFile() === true)
        found.add(each.replaceAll(sep, '/'));
  }
  return [...found].sort();
}

export interface Skipped {
  readonly file: string;
  readonly reason: string;
}

export interface BenchmarkFiles {
  readonly files: readonly string[];
  readonly skipped: readonly Skipped[];
}

/** Finds the benchmark files. Without `patterns`, vitest's configuration can also add and remove files. */
export async function benchmarkFiles(
  project: string,
  patterns: readonly string[] | undefined,
  forbidden?: string,
): Promise<BenchmarkFiles> {
  const usual = await suiteFiles(project, patterns);
  if (patterns !== undefined) return { files: usual, skipped: [] };
  const skipped: Skipped[] = [];
  const configured = await filesOfVitest(project, forbidden).catch((error: unknown) => {
    const file = relative(project, findRoot(project, project).configuration ?? project);
    skipped.push({ file, reason: `vitest cannot list the benchmarks of this configuration: ${errorMessage(error)}` });
  });
  const isForVitest = (file: string) => kindOf(join(project, file)).is === 'vitest';
  const isExcluded = (file: string) =>
    configured?.includes(file) === false &&
    NAMED_BENCHMARK.test(file) &&
    isForVitest(file) &&
    findRoot(project, dirname(join(project, file))).root === project;
  const files = [...new Set([...usual.filter((file) => !isExcluded(file)), ...(configured ?? [])])].sort();
  for (const file of usual.filter(isExcluded))
    skipped.push({
      file,
      reason: "vitest's configuration leaves it out: to measure it, change benchmark.include or benchmark.exclude there",
    });
  for (const file of await modulesOf(project, LIKELY_PATTERNS, BUILT)) {
    // In a checkout of Windtunnel, the runner in this folder looks like a benchmark.
    const isRunner = file.startsWith('src/harness/benchmarks/micro/');
    if (isRunner || usual.includes(file) || files.includes(file)) continue;
    const kind = kindOf(join(project, file));
    if (kind.is === 'unsupported') skipped.push({ file, reason: kind.reason });
    else if (usesRunner(join(project, file)))
      skipped.push({ file, reason: `it is not in bench/, and not named *.bench.*: add --benchmarks '${file}'` });
  }
  return { files, skipped };
}

/** Asks vitest for its benchmark files. Undefined unless the project has vitest and configures its `benchmark` option. */
async function filesOfVitest(project: string, forbidden: string | undefined): Promise<string[] | undefined> {
  const [vitest, root] = [findVitest(project), findRoot(project, project)];
  if (vitest === undefined || !configuresBenchmarks(project)) return undefined;
  const answer = await askVitest({ ...root, vitest, project, forbidden }, { do: 'find-files' });
  const files = answer.is === 'files' ? answer.files.map((file) => relative(project, file)) : [];
  return files.filter((file) => !file.startsWith('..') && !file.split(sep).some((part) => BUILT.has(part)));
}

function configuresBenchmarks(project: string): boolean {
  return /\bbenchmark\s*:/.test(attempt(() => readSavedTextSync(findRoot(project, project).configuration ?? '')) ?? '');
}

/** Whether a project may have benchmarks that can run. Needs no installed packages. */
export async function mayHaveBenchmarks(project: string, patterns: readonly string[] | undefined): Promise<boolean> {
  const files = await suiteFiles(project, patterns);
  return (
    files.some((file) => kindOf(join(project, file)).is !== 'unsupported') ||
    (patterns === undefined && configuresBenchmarks(project))
  );
}

/** Starts the server that a file for vitest will use, and lets it search for its files. False for any other file. */
export async function startVitestFor(project: string, file: string, forbidden: string | undefined): Promise<boolean> {
  const { vitest, ...root } = chooseVitest(project, dirname(join(project, file)));
  if (vitest === undefined || kindOf(join(project, file)).is !== 'vitest') return false;
  await askVitest({ ...root, vitest, project, forbidden }, { do: 'find-files' });
  return true;
}

/** Returns the message for "no benchmark found": the patterns that were searched, and a hint if other folders have some. */
export async function whereBenchmarksAre(
  project: string,
  {
    patterns = DEFAULT_PATTERNS,
    filter,
  }: { readonly patterns?: readonly string[] | undefined; readonly filter?: string | undefined },
): Promise<string> {
  const named = filter === undefined ? 'no benchmark' : `no benchmark whose name contains '${filter}'`;
  const looked = `${named} in ${patterns.join(' and ')}`;
  const [other] = patterns === DEFAULT_PATTERNS ? await suiteFiles(project, ['**/{bench,benches,benchmark,benchmarks}']) : [];
  return other === undefined ? looked : `${looked}; for ${other}, add --benchmarks '**/${basename(dirname(other))}'`;
}

export interface DiscoveredSuites {
  readonly suites: readonly (Suite & { readonly file: string })[];
  readonly errors: readonly SuiteError[];
}

/** Loads the suites into this process. See `suiteFiles` for the arguments. */
export async function discoverSuites(project: string, patterns?: readonly string[]): Promise<DiscoveredSuites> {
  const suites = new Map<string, { suite: Suite; path: string }>();
  const errors: SuiteError[] = [];
  for (const path of await suiteFiles(project, patterns)) {
    try {
      const suite = kindOf(join(project, path)).is === 'suite' ? await loadSuite(project, path) : undefined;
      if (suite === undefined) continue;
      const other = suites.get(suite.name);
      if (other !== undefined)
        throw new SuiteError(path, `calls its suite '${suite.name}', as ${other.path} does: rename one of the two suites`);
      suites.set(suite.name, { suite, path });
    } catch (error) {
      if (!(error instanceof SuiteError)) throw error;
      errors.push(error);
    }
  }
  const sorted = [...suites.values()]
    .map(({ suite, path }) => ({ ...suite, file: path }))
    .sort((a, b) => (a.name < b.name ? -1 : 1));
  return { suites: sorted, errors };
}
