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
  readonly formerSuite?: string | undefined;
  readonly file: string;
}

/**
 * Returns the symbols in a benchmark's name. The id drops symbols, but they may change the name's meaning: 'a + b' is not 'a *
 * b'.
 */
function symbolsOf({ key }: FoundBenchmark): string {
  return key.replaceAll(/ > |(?<=\S)-(?=\S)|[\p{L}\p{N}\p{M}\s.,:_()'"]/gu, '');
}

/** Returns the current form of an id or a suite's name. A name of version 0.1 is translated only if it is unambiguous. */
function resolveName(name: string, all: readonly FoundBenchmark[]): string {
  const meanings = all.flatMap(({ id, formerId, suite, formerSuite }) => [
    ...(name === id || name === formerId ? [id] : []),
    ...(name === suite || name === formerSuite ? [suite] : []),
  ]);
  const [only, other] = new Set(meanings);
  return only !== undefined && other === undefined ? only : name;
}

/** Whether this benchmark's id in version 0.1 is also the current or former id of another benchmark, in HEAD or in BASE. */
export function hasAmbiguousFormerId(
  after: FoundBenchmark,
  before: FoundBenchmark,
  all: Readonly<Record<'base' | 'head', readonly FoundBenchmark[]>>,
): boolean {
  const { formerId } = after;
  const isRival = (other: FoundBenchmark): boolean =>
    other !== after && other !== before && (other.id === formerId || other.formerId === formerId);
  return formerId !== undefined && (all.head.some(isRival) || all.base.some(isRival));
}

/** Maps each benchmark of HEAD to its counterpart in BASE, if it has one. Identical names take priority over renamings. */
export function pairBenchmarks(
  base: readonly FoundBenchmark[],
  head: readonly FoundBenchmark[],
  renamings: readonly Renaming[],
): Map<FoundBenchmark, FoundBenchmark> {
  const current = renamings.map(({ from, to }) => ({ from: resolveName(from, base), to: resolveName(to, head) }));
  const isRenamed = (from: string, to: string) => current.some((each) => each.from === from && each.to === to);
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
