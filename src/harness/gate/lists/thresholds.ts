// Reads results/thresholds.json, which lists benchmarks that must change by more than the default before the gate reports it.

import { z } from 'zod';
import { readReviewed } from './accepted.ts';
import { type Listed, parsePattern } from './list-pattern.ts';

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

export function matchesThreshold(listed: Listed, { benchmark }: Pick<Threshold, 'benchmark'>): boolean {
  return parsePattern(benchmark).matches(listed);
}

/** Returns the smallest change that the gate reports, as ln of a ratio. Undefined if no threshold matches; the first match wins. */
export function leastChangeFor(listed: Listed, thresholds: readonly Threshold[]): number | undefined {
  const threshold = thresholds.find((each) => matchesThreshold(listed, each));
  return threshold && Math.log(1 + Number.parseFloat(threshold.change) / 100);
}
