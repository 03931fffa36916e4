// Stryker selects mutants only by ranges of source, and the range of a block contains other mutants.
// This plugin wraps the vitest runner, and skips the mutants that are not in the sample. Generated applications are slow,
// so they get only the mutants that the other tests leave.

import { readFileSync, writeFileSync } from 'node:fs';
import { relative } from 'node:path';
import { type Mutant, mutantKey } from './mutants.ts';

interface TestRunner {
  dryRun(options: unknown): Promise<{ readonly tests?: readonly { readonly id: string }[] }>;
  mutantRun(options: {
    readonly activeMutant: Mutant;
    readonly testFilter?: readonly string[];
  }): Promise<{ readonly status: string }>;
}

interface RunnerModule {
  readonly strykerPlugins: readonly [{ factory(injector: unknown): TestRunner }];
}

interface SampleOptions {
  readonly sample: { readonly root: string; readonly keys: readonly string[]; readonly maxGenerated?: number };
}

/** This file is in the sandbox, because Stryker replaces a runner's process after a timeout. */
const TEST_IDS = 'test-ids.json';
/** The path is a variable, so that the type check passes without Stryker. */
const VITEST_RUNNER = './.stryker/node_modules/@stryker-mutator/vitest-runner/dist/src/index.js';
const [vitestPlugin] = ((await import(VITEST_RUNNER)) as RunnerModule).strykerPlugins;

function createRunner(injector: unknown, { sample }: SampleOptions): TestRunner {
  const keys = new Set(sample.keys);
  const runner = vitestPlugin.factory(injector);
  const runMutant = runner.mutantRun.bind(runner);
  const runDry = runner.dryRun.bind(runner);
  runner.dryRun = async (options) => {
    const result = await runDry(options);
    writeFileSync(TEST_IDS, JSON.stringify(result.tests?.map(({ id }) => id) ?? []));
    return result;
  };
  runner.mutantRun = async (options) => {
    if (!keys.has(mutantKey({ ...options.activeMutant, fileName: relative(sample.root, options.activeMutant.fileName) })))
      return { status: 'error', errorMessage: 'The mutant is not in the sample.' };
    // A mutant in a constant has no list of the tests that reach it.
    const ids = options.testFilter ?? (JSON.parse(readFileSync(TEST_IDS, 'utf8')) as string[]);
    const { quick = [], generated = [] } = Object.groupBy(ids, (id) => (id.includes('test/generated/') ? 'generated' : 'quick'));
    const first = quick.length === 0 ? undefined : await runMutant({ ...options, testFilter: quick });
    if (first !== undefined && (first.status !== 'survived' || generated.length === 0)) return first;
    return runMutant({ ...options, testFilter: generated.slice(0, sample.maxGenerated) });
  };
  return runner;
}

export const strykerPlugins: readonly object[] = [
  { kind: 'TestRunner', name: 'vitest-sample', factory: Object.assign(createRunner, { inject: ['$injector', 'options'] }) },
];

export const strykerValidationSchema: object = { properties: { sample: { type: 'object' } } };
