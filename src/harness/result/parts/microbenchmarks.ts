// Microbenchmarks in run.json.

import { z } from 'zod';
import { count, share } from '../fields.ts';
import { speed } from './machine.ts';
import { sizedResult } from './sized-benchmarks.ts';

const threadUse = z.strictObject({
  asleep: share.describe('Share of the time in which the thread waited for a disk, a timer, or another thread or process'),
  crowded: share.describe('Share of the time in which the thread could run, but waited for a CPU'),
});
/** How the measuring thread spent its time. */
export type ThreadUse = z.infer<typeof threadUse>;

export const microbenchmark = z.strictObject({
  id: z.string().describe('suite/name'),
  status: z
    .enum(['ok', 'failed', 'idle'])
    .describe('idle: a call takes as long as one that does nothing, so there is no number; `error` says how it was seen'),
  error: z.string().optional(),
  group: z
    .strictObject({
      name: z.string().describe('Such as the title of a `describe` block'),
      unit: z.enum(['operation', 'process']).describe('What one time is of. Only benchmarks with the same unit are compared'),
    })
    .optional()
    .describe('Reports rank the benchmarks of a suite that have the same group. Absent for a benchmark without one'),
  nanoseconds: z
    .strictObject({
      median: z.number().min(0),
      mean: z.number().min(0),
      min: z.number().min(0),
      max: z.number().min(0),
      p75: z.number().min(0),
      p99: z.number().min(0).optional().describe('Absent when fewer than 10 samples lie above it'),
      mad: z.number().min(0).describe('Median absolute deviation'),
      interval95: z
        .tuple([z.number().min(0), z.number().min(0)])
        .describe("The spread: the range that covers the 95 % interval of each repeat's median"),
    })
    .optional()
    .describe(
      'Every number is nanoseconds per operation, over samples that are each a batch. Absent when it failed, or is only counted.',
    ),
  repeatMedians: z
    .array(z.number().min(0))
    .optional()
    .describe('Nanoseconds per operation in each repeat that the figures rest on. Each repeat has its own process'),
  quietTimes: z
    .array(z.number().min(0))
    .min(1)
    .optional()
    .describe(
      'For each repeat, the mean nanoseconds per operation while the machine ran at full speed, with garbage collection and rare slow calls. Reports print the lowest. Absent if not measured',
    ),
  unsettled: z
    .enum(['warming up', 'wide spread', 'measured once'])
    .optional()
    .describe('Why another run may give a very different median. Absent if the median has settled'),
  samples: count,
  operationsPerSample: count,
  operationsPerSecond: z.number().min(0).optional().describe('1 / median'),
  heapBytesPerOperation: z
    .number()
    .optional()
    .describe('Bytes allocated on the JavaScript heap per operation, collected or not. Absent when not measurable.'),
  counts: z
    .strictObject({
      operations: z.int().min(1),
      counted: z.record(z.string(), count),
      tolerances: z
        .record(z.string(), z.number().min(0))
        .optional()
        .describe('The share by which a count may change and still be the same'),
    })
    .optional()
    .describe(
      'Counts for this number of operations, such as { messages: 4 }: the same on every machine and in every run of the same code. Absent when the benchmark counts nothing.',
    ),
  sized: sizedResult.optional().describe("Present for a benchmark of the kind 'sized', which has no `nanoseconds`"),
  instructions: z
    .array(z.number().positive())
    .min(1)
    .optional()
    .describe('Instructions of the main thread per operation, from one process for each seed. Only with --instructions'),
  notCounted: z.string().optional().describe('Why there are no instructions, though they were asked for'),
  speed: speed.optional().describe('The yardstick, just before and after the benchmark was measured'),
  thread: threadUse.optional().describe('Absent where the operating system keeps no account of it'),
});
export type Microbenchmark = z.infer<typeof microbenchmark>;

/** Whether this is the result of a benchmark of the kind 'count', which has no time. */
export function isCountOnly({ status, nanoseconds, counts }: Microbenchmark): boolean {
  return status === 'ok' && nanoseconds === undefined && counts !== undefined;
}

/** Returns the lowest quiet time of the repeats, in nanoseconds. Undefined if none was measured. */
export function findQuietTime({ quietTimes }: Microbenchmark): number | undefined {
  return quietTimes && Math.min(...quietTimes);
}

/** A quiet time has not settled if no second repeat comes within this share of it. */
export const MAX_SETTLED_SPREAD = 0.25;

/** Returns by which share the second lowest quiet time exceeds the lowest. Undefined without two of them. */
export function findQuietSpread({ quietTimes = [] }: Microbenchmark): number | undefined {
  const [best, second] = quietTimes.toSorted((a, b) => a - b);
  return best === undefined || second === undefined ? undefined : second / best - 1;
}
