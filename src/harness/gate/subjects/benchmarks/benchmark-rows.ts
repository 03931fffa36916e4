// Names the rows of benchmarks.

import type { RowName, UnmeasuredRow } from '../../../result/documents/rows.ts';

type Outcome = Pick<UnmeasuredRow, 'verdict' | 'reason' | 'remedy' | 'overtaken'>;

/** @param figure empty for the benchmark's time */
export function nameBenchmarkRow(benchmark: string, figure = ''): RowName {
  return { kind: 'microbenchmark', id: `${benchmark} ${figure}`.trimEnd(), experiment: benchmark, figure };
}

export function withoutValues(benchmark: string, outcome: Outcome): UnmeasuredRow {
  return { type: 'unmeasured', ...nameBenchmarkRow(benchmark), ...outcome };
}
