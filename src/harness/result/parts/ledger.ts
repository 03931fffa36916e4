// The ledger in run.json: the background work that accepted requests cause, and how much of it was done.

import { z } from 'zod';
import { count, ms } from '../fields.ts';

export const effect = z.strictObject({
  id: z.string().describe('Digest of the two services and the whole statement'),
  from: z.string().describe('The service that does the work'),
  to: z.string(),
  name: z.string().describe('The statement, command or request, without its values'),
  unit: z.enum(['rows', 'calls']).describe('Whether its counts are changed rows, or successful calls'),
  causes: z
    .array(z.strictObject({ id: z.string(), load: z.string(), name: z.string(), times: z.number().positive() }))
    .min(1)
    .describe('The routes that it follows, and how often it follows one request'),
  isShared: z.literal(true).optional().describe('Present if it is not known which of these routes causes it'),
  isAssumed: z
    .literal(true)
    .optional()
    .describe('Present if a backlog hid the ratio, so that one write for each request is assumed'),
  delayMs: ms.describe('Median time from a request to this write, without any fault'),
  maxBytes: count.describe('Size of the largest call without any fault. A much larger one may be a batch'),
  isCumulative: z.boolean().describe('Whether each write adds something, as an INSERT or a POST does'),
  isDistinct: z.boolean().optional().describe('Whether each request gave it other values. Known only with `recordDetails`'),
});
/** A write that follows each accepted request of some routes, outside that request. */
export type Effect = z.infer<typeof effect>;

/** Whether the ratio is known well enough to judge another load by it. */
export function isExact({ isShared, isAssumed }: Effect): boolean {
  return isShared !== true && isAssumed !== true;
}

const ledgerEntry = z.strictObject({
  effect,
  expected: count.describe('The writes that the successful requests call for'),
  done: count.describe('The writes that were committed. Failed requests and repeats may add to them'),
  missing: count.describe('The writes that had not been made when the wait ended'),
  unsure: count.describe('Further writes that were not seen to succeed, but may have, as without a response or in a batch'),
  twice: count.describe('The writes that added the same thing again'),
  surplus: count.describe('Further writes that added something, and that no request accounts for'),
  failed: count.describe('The calls that got an error'),
  isActive: z.boolean().describe('Whether the service was still making this write when the wait ended'),
  firstMs: z.number().optional().describe('Time of the first write since the start of the load'),
  lastMs: z.number().optional(),
  backlog: z
    .strictObject({ acceptedRate: z.number(), doneRate: z.number(), waiting: count })
    .optional()
    .describe('Present if the wait of a job grew throughout: requests a second, and those that waited when the load ended'),
  timeline: z.strictObject({ expected: z.array(count), done: z.array(count) }).describe('The totals at the times in `at`'),
});
export type LedgerEntry = z.infer<typeof ledgerEntry>;

export const ledgerResult = z.strictObject({
  entries: z.array(ledgerEntry),
  unsteady: z
    .array(
      z.strictObject({
        from: z.string(),
        to: z.string(),
        name: z.string(),
        count,
        isActive: z.boolean(),
        undone: count.optional().describe('Further writes that were rolled back. Absent without any'),
        failed: count.optional().describe('Further calls that got an error. Absent without any'),
      }),
    )
    .describe("The workers' writes that have no steady ratio to the requests, and so are undecided"),
  loggedErrors: z
    .array(z.string())
    .optional()
    .describe('The workers that may lack writes, and logged an error during the load or the wait. Absent without any'),
  accepted: count.describe('The successful requests of all routes'),
  at: z.array(ms).describe('Times since the start of the load'),
  waitedMs: ms.describe('Time for which the links were read after the load'),
  drainMs: ms.optional().describe('Time from the end of the load to the last expected write. Absent if some were not seen'),
  onlyUnderFaults: z
    .literal(true)
    .optional()
    .describe('Present if no load without faults has shown which writes to expect, and nothing else checks the work'),
  pass: z.literal('survey').optional().describe("Present if the figures are from the survey's short load"),
});
export type LedgerResult = z.infer<typeof ledgerResult>;
export type UnsteadyWrite = LedgerResult['unsteady'][number];
