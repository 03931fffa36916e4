// Stryker selects mutants only by ranges of source, and the range of a block contains other mutants.
// This checker plugin rejects those that are not in the sample, so that they are not run.

import { relative } from 'node:path';
import { type Mutant, mutantKey } from './mutants.ts';

type NumberedMutant = Mutant & { readonly id: string };

interface Checker {
  init(): Promise<void>;
  group(mutants: readonly NumberedMutant[]): Promise<string[][]>;
  check(mutants: readonly NumberedMutant[]): Promise<Record<string, object>>;
}

function createChecker({ sample }: { readonly sample: { readonly root: string; readonly keys: readonly string[] } }): Checker {
  const keys = new Set(sample.keys);
  const check = (mutant: Mutant): object =>
    keys.has(mutantKey({ ...mutant, fileName: relative(sample.root, mutant.fileName) }))
      ? { status: 'passed' }
      : { status: 'compileError', reason: 'The mutant is not in the sample.' };
  return {
    init: () => Promise.resolve(),
    group: (mutants) => Promise.resolve([mutants.map(({ id }) => id)]),
    check: (mutants) => Promise.resolve(Object.fromEntries(mutants.map((mutant) => [mutant.id, check(mutant)]))),
  };
}

export const strykerPlugins: readonly object[] = [
  { kind: 'Checker', name: 'sample', factory: Object.assign(createChecker, { inject: ['options'] }) },
];

export const strykerValidationSchema: object = { properties: { sample: { type: 'object' } } };
