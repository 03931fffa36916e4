// The figures of each request in run.json. They are computed once, by the code that also gives thresholds their values. Reports
// only select and format them.

import { z } from 'zod';
import { count, ms } from '../fields.ts';
import { chosenStatistics } from './script.ts';

const times = z.strictObject({ mean: ms, p50: ms, p95: ms, p99: ms, max: ms });
export type RequestTimes = z.infer<typeof times>;

export const requestFigures = z.strictObject({
  load: z.string().optional().describe('Absent: all loads together'),
  name: z.string().optional().describe('Absent: all names together'),
  count: count.describe('How many ended, those of the warm-up too. The `count` of `requests`'),
  failed: count.describe('How many of them failed. The `count` of `requests_failed`'),
  perSecond: z.number().min(0).describe('How many ended per second after the warm-up. The `rate` of `requests`'),
  okPerSecond: z.number().min(0).describe('The same for successes'),
  timed: count.describe('Successes that the times rest on'),
  inWarmUp: count.describe('Successes that the times leave out, because they were due in the warm-up'),
  ...times.partial().shape,
  responseTime: times.optional().describe('The times from the due instant, which include waits in the client'),
  chosen: chosenStatistics,
  fewSamples: z
    .array(z.enum(['p50', 'p95', 'p99']))
    .optional()
    .describe('Percentiles that have fewer than 10 samples above them; absent without any'),
});
/**
 * One row of figures. `mean`, `p50`, `p95`, `p99` and `max` are the service times of successes in milliseconds, which
 * `request_time` judges. They are absent if `timed` is 0.
 */
export type RequestFigures = z.infer<typeof requestFigures>;

export const flowFigures = requestFigures.extend({
  kind: z.enum(['iteration', 'step']).describe('iteration: a whole flow, without its pauses. step: a named part of one'),
  name: z.string(),
});
export type FlowFigures = z.infer<typeof flowFigures>;

/**
 * Returns a row for each name, for all loads together. A name that only one load has is represented by the row of that load.
 * The rows of totals are left out.
 */
export function rowsByName<Row extends RequestFigures>(rows: readonly Row[]): Row[] {
  const merged = new Set(rows.filter(({ load }) => load === undefined).map(({ name }) => name));
  return rows.filter(({ load, name }) => name !== undefined && (load === undefined || !merged.has(name)));
}
