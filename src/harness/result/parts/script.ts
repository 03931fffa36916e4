// Schemas for what a k6 script has measured and said, in run.json.

import { z } from 'zod';
import { count } from '../fields.ts';

export const metricKind = z.strictObject({
  type: z.enum(['counter', 'gauge', 'rate', 'trend']),
  contains: z.enum(['time', 'data', 'default']).describe('The unit of the values: milliseconds, bytes, or none'),
});
export type MetricKind = z.infer<typeof metricKind>;

export const chosenStatistics = z
  .record(z.string(), z.number())
  .optional()
  .describe("The statistics that a k6 script has named in `summaryTrendStats`, such as 'p(99.9)'");

const scriptMetric = z.strictObject({
  ...metricKind.shape,
  values: z.record(z.string(), z.number()).describe("By k6's name of each statistic, such as 'avg' or 'p(95)'"),
  thresholds: z.record(z.string(), z.strictObject({ ok: z.boolean() })).optional(),
});
export type ScriptMetric = z.infer<typeof scriptMetric>;

export const scriptResult = z.strictObject({
  isAlone: z
    .boolean()
    .optional()
    .describe('Whether the script ran without a scenario or a system. Absent if that was not recorded'),
  stops: z
    .array(z.strictObject({ kind: z.enum(['abort', 'fail', 'unsupported']), message: z.string() }))
    .describe('Calls of `exec.test.abort` and `exec.test.fail`, and what the script used and Windtunnel lacks'),
  summary: z
    .strictObject({
      durationMs: z.number().min(0),
      metrics: z.record(z.string(), scriptMetric),
      checks: z.array(z.strictObject({ path: z.string().describe("Such as '::group::check'"), passes: count, fails: count })),
    })
    .optional()
    .describe('The figures that `handleSummary` gets. Absent if the run does not call it'),
});
export type ScriptResult = z.infer<typeof scriptResult>;

/** Begins the note that names a failed request of a script's `setup`. */
export const SETUP_FAILURE = 'a request failed in setup()';
