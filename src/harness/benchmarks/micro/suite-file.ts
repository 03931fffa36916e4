// Loads a file whose default export is a `Suite`.

import { join } from 'node:path';
import { errorMessage } from '../../../runtime/error-message.ts';
import { ExpectedError } from '../../../runtime/exit-code.ts';
import { importUserModule } from '../../../runtime/user-modules.ts';
import type { Suite } from './benchmark.ts';
import { suiteNameFor } from './names.ts';
import { hookModules } from './runners/module-hooks.ts';

export class SuiteError extends ExpectedError {
  override readonly name = 'SuiteError';
  /** Path of the benchmark file, relative to the project. */
  readonly file: string;

  constructor(file: string, problem: string, options?: ErrorOptions) {
    super(`${file} ${problem}`, options);
    this.file = file;
  }
}

/**
 * Loads a file's suite. Resolves with undefined if the module has none, such as a helper.
 * @throws SuiteError
 */
export async function loadSuite(project: string, path: string, forbidden?: string): Promise<Suite | undefined> {
  hookModules({ root: project, forbidden });
  const module = await importUserModule(join(project, path)).catch((error: unknown) => {
    throw new SuiteError(path, `cannot be loaded: ${errorMessage(error)}`, { cause: error });
  });
  return suiteOf(path, module);
}

/**
 * Returns a module's suite, if it has one.
 * @throws SuiteError if the default export looks like a suite but is invalid
 */
export function suiteOf(path: string, module: { readonly default?: unknown }): Suite | undefined {
  const exported = exportedBy(module);
  return isSuiteLike(exported) ? { ...checked(path, exported), name: suiteNameFor(path, exported.name) } : undefined;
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
    throw new SuiteError(
      path,
      `calls its suite ${JSON.stringify(name)}: a name must consist of lower case letters, digits and '-'`,
    );
  if (typeof prepare !== 'function')
    throw new SuiteError(path, 'has a suite without prepare(): add that function, and let it return { benchmarks: [...] }');
  return { prepare: () => prepare.call(suite) };
}
