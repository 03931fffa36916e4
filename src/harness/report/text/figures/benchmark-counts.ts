import { perOperation } from '../../../result/documents/comparison.ts';
import type { Microbenchmark } from '../../../result/schema.ts';

/** Lists a benchmark's counts for one operation, such as '5.1 virtual ms, 3 syncs'. */
export function formatBenchmarkCounts({ counts }: Microbenchmark): string {
  if (counts === undefined) return '';
  const { operations, tolerances } = counts;
  return Object.entries(counts.counted)
    .map(([name, counted]) => `${perOperation({ counted, operations }, tolerances?.[name])} ${name}`)
    .join(', ');
}
