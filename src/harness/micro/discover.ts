// Finds a project's benchmarks. A file exports a `Suite`, or registers them with vitest or
// tinybench.

import { glob, readdir, stat } from 'node:fs/promises';
import { basename, dirname, join, sep } from 'node:path';
import { ExpectedError } from '../../runtime/exit-code.ts';
import { errorMessage } from '../../runtime/error-message.ts';
import { importUserModule } from '../../runtime/user-modules.ts';
import type { Suite } from './benchmark.ts';
import { collect, isEmpty, prepareCollected, slugOf } from './collector.ts';
import { hookModules, usesTinybench } from './module-hooks.ts';
import * as vitest from './vitest-stand-in.ts';

export class SuiteError extends ExpectedError {
  override readonly name = 'SuiteError';
  /** Relative to the project. */
  readonly file: string;

  constructor(file: string, problem: string, options?: ErrorOptions) {
    super(`${file} ${problem}`, options);
    this.file = file;
  }
}

/** Files directly in `bench`, and those that vitest treats as benchmarks. */
const DEFAULT_PATTERNS = ['bench/*', '**/*.{bench,benchmark}.*'];

const MODULE = /\.[cm]?[jt]s$/;
const NO_SUITE = /\.(test|spec|test-d|d)\.[cm]?[jt]s$/;

/** Never searched. */
const DEPENDENCIES = new Set(['node_modules', '.git']);

/** Not searched by the default patterns. */
const BUILT = new Set(['dist', 'build', 'coverage', 'results', ...DEPENDENCIES]);

/** Folders whose names say nothing about their benchmarks. */
const PLAIN_FOLDERS = /^(benchmarks?|bench|benches|src|lib|packages|apps|tests?|__.*__)$/;

/**
 * Modules that may hold benchmarks, sorted, relative to `project`. Tests and declarations are left
 * out.
 * @param patterns globs of files, or of folders whose own files count. Default: `DEFAULT_PATTERNS`
 */
export async function suiteFiles(project: string, patterns: readonly string[] | undefined): Promise<string[]> {
  const skipped = patterns === undefined ? BUILT : DEPENDENCIES;
  const found = new Set<string>();
  const exclude = (path: string) => skipped.has(basename(path));
  for await (const path of glob([...(patterns ?? DEFAULT_PATTERNS)], { cwd: project, exclude })) {
    const isFolder = patterns !== undefined && (await stat(join(project, path))).isDirectory();
    const paths = isFolder ? (await readdir(join(project, path))).map((name) => join(path, name)) : [path];
    for (const each of paths)
      if (MODULE.test(each) && !NO_SUITE.test(each) && (await stat(join(project, each))).isFile())
        found.add(each.replaceAll(sep, '/'));
  }
  return [...found].sort();
}

/** vitest needs no imports with `globals: true`. */
function provideGlobals(): void {
  for (const [name, value] of Object.entries(vitest)) if (!(name in globalThis)) Object.assign(globalThis, { [name]: value });
}

/** Undefined for a module without benchmarks, such as a helper. @throws SuiteError */
export async function loadSuite(project: string, path: string, forbidden?: string): Promise<Suite | undefined> {
  hookModules({ root: project, forbidden });
  provideGlobals();
  const file = join(project, path);
  const { value: module, collected } = await collect(
    () => importUserModule(file),
    () => usesTinybench(file),
  ).catch((error: unknown) => {
    throw new SuiteError(path, `cannot be loaded: ${errorMessage(error)}`, { cause: error });
  });
  const exported = exportedBy(module);
  if (isSuiteLike(exported)) return { ...checked(path, exported), name: nameFor(path, exported.name) };
  if (isEmpty(collected)) return undefined;
  return { name: nameFor(path, undefined), prepare: () => prepareCollected(collected) };
}

/** The default export. In a module that was compiled to CommonJS, it is one level deeper. */
function exportedBy(module: { default?: unknown }): unknown {
  const exported = module.default as { default?: unknown; __esModule?: unknown } | undefined | null;
  return exported?.__esModule === true ? exported.default : exported;
}

function isSuiteLike(exported: unknown): exported is Partial<Suite> {
  return typeof exported === 'object' && exported !== null && ('prepare' in exported || 'benchmarks' in exported);
}

function checked(path: string, suite: Partial<Suite>): Pick<Suite, 'prepare'> {
  const { name, prepare } = suite;
  if (name !== undefined && (typeof name !== 'string' || !/^[a-z][a-z0-9-]*$/.test(name)))
    throw new SuiteError(path, `calls its suite ${JSON.stringify(name)}: a name is lower case letters, digits and '-'`);
  if (typeof prepare !== 'function') throw new SuiteError(path, 'has a suite without prepare()');
  return { prepare: () => prepare.call(suite) };
}

/** Prefixes a suite's name with its folders ('core' for packages/core/bench) to avoid clashes. */
function nameFor(path: string, own: string | undefined): string {
  const parts = path.split('/');
  const file = (parts.pop() as string).replace(/(\.(bench|benchmark))?\.[cm]?[jt]s$/, '');
  const name = own ?? slugOf(file);
  const folders = parts
    .filter((part) => !PLAIN_FOLDERS.test(part))
    .map(slugOf)
    .join('-');
  return folders === '' || name === folders || name.startsWith(`${folders}-`) ? name : `${folders}-${name}`;
}

/** Where benchmarks were looked for, and where there may be some. */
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
  readonly suites: readonly Suite[];
  readonly errors: readonly SuiteError[];
}

/** See `suiteFiles` for the arguments. */
export async function discoverSuites(project: string, patterns?: readonly string[]): Promise<DiscoveredSuites> {
  const suites = new Map<string, { suite: Suite; path: string }>();
  const errors: SuiteError[] = [];
  for (const path of await suiteFiles(project, patterns)) {
    try {
      const suite = await loadSuite(project, path);
      if (suite === undefined) continue;
      const other = suites.get(suite.name);
      if (other !== undefined) throw new SuiteError(path, `calls its suite '${suite.name}', as ${other.path} does`);
      suites.set(suite.name, { suite, path });
    } catch (error) {
      if (!(error instanceof SuiteError)) throw error;
      errors.push(error);
    }
  }
  return { suites: [...suites.values()].map(({ suite }) => suite).sort((a, b) => (a.name < b.name ? -1 : 1)), errors };
}
