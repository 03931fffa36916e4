// Pairs the benchmarks of two commits by their full names, and by results/renamed.json if they were renamed.

import { z } from 'zod';
import type { ListedBenchmark } from '../../../benchmarks/micro/names.ts';
import { readReviewed } from '../../lists/accepted.ts';

const renamingSchema = z
  .strictObject({
    from: z.string().min(1).describe("The id in BASE, or the name of a whole suite: 'orders/sum', 'orders'"),
    to: z.string().min(1).describe('The same in HEAD'),
  })
  .refine(({ from, to }) => from.includes('/') === to.includes('/'), "from and to are both suites, or both 'suite/name'");
export type Renaming = z.infer<typeof renamingSchema>;

/**
 * Reads renamed.json. A missing file is an empty list.
 * @throws ResultError naming the invalid field
 */
export function readRenamings(path: string): Promise<Renaming[]> {
  return readReviewed(path, renamingSchema);
}

export interface FoundBenchmark extends ListedBenchmark {
  readonly id: string;
  readonly suite: string;
  readonly file: string;
}

/**
 * Returns the symbols in a benchmark's name. The id drops symbols, but they may change the name's meaning: 'a + b' is not 'a *
 * b'.
 */
function symbolsOf({ key }: FoundBenchmark): string {
  return key.replaceAll(/ > |(?<=\S)-(?=\S)|[\p{L}\p{N}\p{M}\s.,:_()'"]/gu, '');
}

/** Maps each benchmark of HEAD to its counterpart in BASE, if it has one. Identical names take priority over renamings. */
export function pairBenchmarks(
  base: readonly FoundBenchmark[],
  head: readonly FoundBenchmark[],
  renamings: readonly Renaming[],
): Map<FoundBenchmark, FoundBenchmark> {
  const isRenamed = (from: string, to: string) => renamings.some((each) => each.from === from && each.to === to);
  const ways: readonly ((before: FoundBenchmark, after: FoundBenchmark) => boolean)[] = [
    (before, after) => before.key === after.key && before.suite === after.suite,
    (before, after) => isRenamed(before.id, after.id),
    (before, after) => before.key === after.key && isRenamed(before.suite, after.suite),
    // Pairs names that differ only in spelling, such as 'Parse JSON' and 'parse json', and the benchmarks of files that moved to
    // another runner.
    (before, after) => before.id === after.id && symbolsOf(before) === symbolsOf(after),
  ];
  const left = new Set(base);
  const pairs = new Map<FoundBenchmark, FoundBenchmark>();
  for (const matches of ways)
    for (const after of head) {
      const before = pairs.has(after) ? undefined : base.find((each) => left.has(each) && matches(each, after));
      if (before !== undefined && left.delete(before)) pairs.set(after, before);
    }
  return pairs;
}
