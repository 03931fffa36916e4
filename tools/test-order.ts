// Orders the test files. vitest starts large files first, so a short file that runs for minutes would end alone, beside idle cores.

import { BaseSequencer, type TestSpecification } from 'vitest/node';

const SLOW_FILES =
  /\/test\/examples\/|\/(docs|installing|isolation|hunt|external|compose-file|network|seeds|simulate|at-size|interleavings|growth|gate-\w+)\.long|\/(tracing|ps|last-batch)\.test/;

export class SlowFilesFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const rank = ({ moduleId }: TestSpecification): number => (SLOW_FILES.test(moduleId) ? 0 : 1);
    return (await super.sort(files)).toSorted((a, b) => rank(a) - rank(b));
  }
}
