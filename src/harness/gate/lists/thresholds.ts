// Reads results/thresholds.json, which lists benchmarks that must change by more than the default before the gate reports it.

import { matchesGlob } from 'node:path';
import { z } from 'zod';
import { spellingsOf } from '../../result/shown-names.ts';
import { readReviewed } from './accepted.ts';

const thresholdSchema = z.strictObject({
  benchmark: z.string().min(1).describe("The id of a benchmark, or a glob such as 'orders/*'"),
  change: z
    .string()
    .regex(/^\d+(\.\d+)?%$/, "a change is a share such as '10%'")
    .describe('What is slower by less is the same'),
  reason: z.string().optional(),
});
export type Threshold = z.infer<typeof thresholdSchema>;

/**
 * Reads thresholds.json. A missing file is an empty list.
 * @throws ResultError naming the invalid field
 */
export function readThresholds(path: string): Promise<Threshold[]> {
  return readReviewed(path, thresholdSchema);
}

export function matchesThreshold(id: string, { benchmark }: Pick<Threshold, 'benchmark'>): boolean {
  const names = benchmark.includes(' ') ? spellingsOf(id) : [id];
  return names.some((name) => benchmark === name || matchesGlob(name, benchmark));
}

/**
 * Returns the smallest change that the gate reports for `id`, as ln of a ratio. Undefined if no threshold matches; the first
 * match wins.
 */
export function leastChangeFor(id: string, thresholds: readonly Threshold[]): number | undefined {
  const found = thresholds.find((each) => matchesThreshold(id, each));
  return found && Math.log(1 + Number.parseFloat(found.change) / 100);
}
