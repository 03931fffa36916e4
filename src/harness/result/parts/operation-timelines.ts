// Schema for each operation's counts and times over time in run.json.

import { z } from 'zod';

const counts = z.array(z.int().min(0));
const times = z.array(z.number().min(0).nullable());

const operationTimeline = z.strictObject({
  load: z.string(),
  operation: z.string().describe("'(other)' stands for those beyond the limit"),
  isStep: z.literal(true).optional().describe('Whether it is a step of a user flow, and so a part of an operation'),
  ok: counts.describe('Operations that succeeded in each interval'),
  failed: counts,
  p50: times.describe('Response time of successes, milliseconds, estimated from ten buckets a decade. Null without any'),
  p99: times.describe('Null when fewer than 10 samples lie above it'),
  max: times,
});
export type OperationTimeline = z.infer<typeof operationTimeline>;

export const operationTimelines = z.strictObject({
  intervalMs: z.int().min(1).describe('One second; in a long run two, four, and so on. The first interval begins at 0'),
  operations: z.array(operationTimeline),
});
export type OperationTimelines = z.infer<typeof operationTimelines>;
