// Stryker selects mutants only by ranges of source, and the range of a block contains other mutants.
// This plugin wraps the vitest runner, and skips the mutants that are not in the sample.

import { relative } from 'node:path';
import { type Mutant, mutantKey } from './mutants.ts';

interface TestRunner {
  mutantRun(options: { readonly activeMutant: Mutant }): Promise<object>;
}

interface RunnerModule {
  readonly strykerPlugins: readonly [{ factory(injector: unknown): TestRunner }];
}

interface SampleOptions {
  readonly sample: { readonly root: string; readonly keys: readonly string[] };
}

/** The path is a variable, so that the type check passes without Stryker. */
const VITEST_RUNNER = './.stryker/node_modules/@stryker-mutator/vitest-runner/dist/src/index.js';
const [vitestPlugin] = ((await import(VITEST_RUNNER)) as RunnerModule).strykerPlugins;

function createRunner(injector: unknown, { sample }: SampleOptions): TestRunner {
  const keys = new Set(sample.keys);
  const runner = vitestPlugin.factory(injector);
  const runMutant = runner.mutantRun.bind(runner);
  runner.mutantRun = (options) =>
    keys.has(mutantKey({ ...options.activeMutant, fileName: relative(sample.root, options.activeMutant.fileName) }))
      ? runMutant(options)
      : Promise.resolve({ status: 'error', errorMessage: 'The mutant is not in the sample.' });
  return runner;
}

export const strykerPlugins: readonly object[] = [
  { kind: 'TestRunner', name: 'vitest-sample', factory: Object.assign(createRunner, { inject: ['$injector', 'options'] }) },
];

export const strykerValidationSchema: object = { properties: { sample: { type: 'object' } } };
