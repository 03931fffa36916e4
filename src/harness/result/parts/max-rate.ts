// The answer of --find-max-rate in run.json, and the tries that led to it.

import { z } from 'zod';
import { count, ms, percentile } from '../fields.ts';

const perSecond = z.number().positive();

const breach = z.discriminatedUnion('kind', [
  z.strictObject({
    kind: z.literal('threshold'),
    metric: z.string(),
    threshold: z.string(),
    observed: z.number().optional(),
  }),
  z.strictObject({ kind: z.literal('fell-behind') }).describe('Operations arrived faster than they ended, so a queue grew'),
  z.strictObject({ kind: z.literal('failures') }).describe('Too many operations failed, or their background work was lost'),
  z.strictObject({ kind: z.literal('dropped') }).describe('Arrivals were never sent, because no virtual user was free'),
  z.strictObject({ kind: z.literal('crash') }).describe('A member ended by itself'),
  z.strictObject({ kind: z.literal('violation') }).describe('A checker found wrong results'),
]);
/** The reason why a rate did not hold. */
export type RateBreach = z.infer<typeof breach>;

const resource = z.strictObject({
  kind: z
    .enum(['cpu', 'memory', 'pool', 'workers', 'lock', 'database', 'downstream', 'generator', 'busy-machine', 'unknown'])
    .describe('generator and busy-machine are not limits of the system. busy-machine: other programs took the CPU'),
  service: z.string().optional().describe('The service or member that has the resource'),
  evidence: z.string().optional().describe('What shows it, in one line'),
});
/** The resource that ran out at a rate that did not hold. */
export type LimitingResource = z.infer<typeof resource>;

const rateTry = z.strictObject({
  rate: perSecond.describe('Planned iterations per second'),
  achieved: z.number().min(0).describe('Iterations per second that succeeded'),
  durationMs: ms.describe('Measured time, without the warm-up'),
  isConfirmation: z.boolean().describe('Whether it was planned with the full length'),
  p50: percentile.describe('Response time, milliseconds'),
  p95: percentile,
  p99: percentile,
  max: ms.optional(),
  errors: count,
  dropped: count,
  held: z.boolean(),
  breach: breach.optional().describe('Why it did not hold'),
  resource: resource.optional().describe('What ran out. Absent if it held'),
});
export type RateTry = z.infer<typeof rateTry>;

export const maxRate = z.strictObject({
  outcome: z
    .enum(['found', 'none-held', 'not-recovered', 'unsettled', 'stopped'])
    .describe(
      'found: `rate` was confirmed, and `failedRate` is at most 10 % higher. none-held: even the lowest try failed. not-recovered: the system stayed unwell after an overload. unsettled: the search ran out of tries. stopped: by Ctrl-C, a violation or an error',
    ),
  rate: perSecond.optional().describe('The highest rate that held, in iterations per second of `loads`. Absent if none did'),
  failedRate: perSecond.optional().describe('The lowest rate that did not hold. Absent if all did'),
  isAtLeast: z
    .boolean()
    .describe('Whether the system may hold much more: the generator or a busy machine was the limit, or the search ended early'),
  endedBy: breach.optional().describe('Why `failedRate` did not hold'),
  resource: resource.describe('What ran out at `failedRate`'),
  loads: z
    .array(z.strictObject({ load: z.string(), share: z.number().positive().max(1) }))
    .describe('The loads whose rate was searched, each with its share of the rate'),
  tries: z.array(rateTry).describe('In the order in which they ran'),
});
export type MaxRate = z.infer<typeof maxRate>;
