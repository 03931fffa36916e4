import type { SizedResult } from '../parts/sized-benchmarks.ts';

/** The figures of a sound benchmark, with these changes. */
export function sampleSized(changes: Partial<SizedResult> = {}): SizedResult {
  const memory = { heldBytes: 4_000_000, leakBytes: 1, leakResolutionBytes: 20 };
  return { sizes: [10, 10_000], cpuNanoseconds: [1_000, 1_000], growth: 1, stallMs: 1, ...memory, ...changes };
}
