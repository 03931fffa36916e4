// The values of one count in many requests, in bounded space.

import { z } from 'zod';
import { count } from '../fields.ts';

export const storedSamples = z
  .array(z.tuple([count, z.int().min(1).max(1_000)]))
  .describe(
    'Each value with the number of requests that had it, in rising order. Of over 200 requests, evenly spaced ones are kept',
  );
export type StoredSamples = z.infer<typeof storedSamples>;

const MAX_SAMPLES = 200;

/** The lowest and the highest value are always kept. */
export function packSamples(values: readonly number[]): StoredSamples {
  const sorted = values.toSorted((a, b) => a - b);
  const step = Math.max(1, (sorted.length - 1) / (MAX_SAMPLES - 1));
  const kept = sorted.slice(0, MAX_SAMPLES).map((value, at) => sorted[Math.round(at * step)] ?? value);
  return [...Map.groupBy(kept, (value) => value)].map(([value, { length }]) => [value, length]);
}

export function unpackSamples(samples: StoredSamples): number[] {
  return samples.flatMap(([value, length]) => Array.from({ length }, () => value));
}
