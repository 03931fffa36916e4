// Table of changed deterministic counts, for comparisons and gates.

import { type CountComparison, perOperation } from '../../result/comparison.ts';
import { code, grid } from './markdown.ts';

export function movedCountsGrid(moved: readonly CountComparison[]): string {
  return grid(
    ['count per operation', 'base', 'head', ''],
    moved.map(({ benchmark, count, base, head, verdict, reason }) => [
      code(`${benchmark} ${count}`),
      perOperation(base),
      perOperation(head),
      verdict === 'more' ? '❌ more' : reason === undefined ? verdict : `❔ ${verdict}: ${code(reason)}`,
    ]),
  );
}
