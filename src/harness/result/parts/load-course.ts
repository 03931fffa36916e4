// Schemas for a load's size, warm-up, steadiness and knee in run.json.

import { z } from 'zod';
import { count, ms, percentile } from '../fields.ts';

export const warmUp = z.strictObject({
  durationMs: ms.describe('How long it took: before the load began, or as its phase `warmup` where the target ran already'),
  settled: z.boolean().describe('Whether response times had stopped falling when it ended; else its time was up'),
  firstP50Ms: ms.optional().describe('Median time of an operation at its beginning; absent when nothing succeeded'),
  lastP50Ms: ms.optional().describe('The same at its end'),
  ended: count
    .optional()
    .describe("Operations of a warm-up before the load. They are not the scenario's, and no threshold judges them"),
  failed: count.optional().describe('Operations of that warm-up that failed'),
});
export type WarmUp = z.infer<typeof warmUp>;

export const machineFit = z.strictObject({
  size: z.enum(['full', 'reduced', 'minimal']),
  rateShare: z.number().positive().max(1).describe("Share of the scenario's own rates"),
  limitFactor: z.number().min(1).describe('Multiplier of the timeout and of the limits on response times'),
  freeCores: z
    .number()
    .min(0)
    .optional()
    .describe('Cores that two threads got just before the scenario. Absent with --load-size'),
});
export type MachineFit = z.infer<typeof machineFit>;
export type LoadSize = MachineFit['size'];

export const steadiness = z.strictObject({
  load: z.string(),
  isSteady: z
    .boolean()
    .describe('False when the median response time rose or fell throughout the baseline, by a quarter or more'),
  firstP50Ms: ms.describe('Median response time at the beginning of the baseline'),
  lastP50Ms: ms.describe('The same at its end'),
  probability: z.number().min(0).max(1).describe('Probability of this much order without a trend (Mann-Kendall test)'),
});
export type Steadiness = z.infer<typeof steadiness>;

export const saturation = z.strictObject({
  load: z.string(),
  operation: z.string().optional().describe('Whose response times these are; absent: of all operations of the load'),
  limitMs: ms.describe('Limit for p99 of the response time'),
  outcome: z
    .enum(['found', 'not-reached', 'generator-limited', 'machine-limited', 'below-first-step', 'not-measured'])
    .describe(
      'found: the step above the knee did not hold. not-reached: the highest step held. generator-limited: above the knee, if there is one, the generator could not keep up. machine-limited: there, other programs or the generator left the system too little CPU.',
    ),
  knee: z
    .number()
    .min(0)
    .optional()
    .describe('The highest rate per second that held; absent when none did. Unless found, it is at least that'),
  steps: z.array(
    z.strictObject({
      rate: z.number().min(0).describe('Planned arrivals per second'),
      startMs: ms,
      endMs: ms,
      offered: z.number().min(0).describe('Arrivals per second'),
      achieved: z.number().min(0).describe('Operations per second that succeeded in the step'),
      p50: percentile.describe('Response time, milliseconds'),
      p99: percentile,
      max: ms.optional(),
      timed: count.optional().describe('Successes that the times rest on; absent if not measured'),
      errors: count,
      dropped: count,
      held: z.boolean(),
      reasons: z.array(z.string()).describe('Why it did not hold'),
      generator: z.string().optional().describe('Why the generator could not keep up; absent if it could'),
      machine: z.string().optional().describe('Who took the CPU in a step that did not hold; absent if there was enough'),
    }),
  ),
});
export type Saturation = z.infer<typeof saturation>;
