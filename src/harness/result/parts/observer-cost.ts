// Schema for the cost of tracing in run.json.

import { z } from 'zod';
import { count, ms } from '../fields.ts';

/** Tracing modes: off, the default, or the default plus this share of traces exported. */
export const OBSERVERS = ['off', 'kept', '1 %', '100 %'] as const;
export type Observer = (typeof OBSERVERS)[number];
export const OBSERVER_WORDS: Readonly<Record<Observer, string>> = {
  off: 'no traces',
  kept: 'as always',
  '1 %': '1% exported',
  '100 %': '100% exported',
};

const ratioEstimate = z.strictObject({
  ratio: z.number().positive().describe('Ratio to the runs without traces in the same rounds (Hodges-Lehmann estimate)'),
  low: z.number().positive(),
  high: z.number().positive(),
  confidence: z.number().min(0).max(1).describe('Confidence level of the interval from low to high, by the signed-rank test'),
});
export type RatioEstimate = z.infer<typeof ratioEstimate>;

export const observerCost = z.strictObject({
  rounds: z.int().min(1).describe('How often each way of tracing was measured'),
  invalidRuns: count.describe('Runs with failed operations, lost spans or no valid history'),
  observers: z.array(
    z.strictObject({
      observer: z.enum(OBSERVERS),
      okPerSecond: z.array(z.number()).describe('Successes per second in each round'),
      p50Ms: z.array(ms).optional().describe('Median service time of each round; absent if not measured'),
      p99Ms: z.array(ms).optional().describe('The same for p99'),
      toOff: z
        .strictObject({ okPerSecond: ratioEstimate, p50Ms: ratioEstimate.optional(), p99Ms: ratioEstimate.optional() })
        .optional()
        .describe('Absent for the one without traces'),
    }),
  ),
});
export type ObserverCost = z.infer<typeof observerCost>;
