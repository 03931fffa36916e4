// Schema of the JSON of `windtunnel history`, from which text and page are made.

import { z } from 'zod';
import { ACCOUNT_KINDS, COST_FIGURES } from '../parts/costs.ts';
import { storedSamples } from '../parts/samples.ts';
import { questions } from '../parts/questions.ts';
import { requestQuantity, type RequestQuantity } from './recorded-rows.ts';

/** Raise this version when a reader of the old format would misread the new one. */
export const TRENDS_VERSION = 1;

const TREND_UNITS = ['ns', 'ms', 'bytes', 'per second', 'per operation', 'percent', 'factor'] as const;
export type TrendUnit = (typeof TREND_UNITS)[number];

export function unitOfQuantity(quantity: RequestQuantity): TrendUnit {
  return quantity === 'failures' ? 'percent' : quantity === 'response bytes' ? 'bytes' : 'per operation';
}

const point = z.strictObject({
  id: z.string().describe('Id of the result'),
  startedAt: z.string(),
  commit: z.string().optional(),
  value: z.number().min(0),
  samples: storedSamples.optional(),
  machineChanges: z
    .array(z.string())
    .optional()
    .describe('How the machine differs from that of the point before, such as by a patch of the kernel'),
});
export type TrendPoint = z.infer<typeof point>;

const change = z.strictObject({
  at: z.int().min(1).describe('The first point after the change'),
  ratio: z.number().positive().describe('Ratio of the medians after and before it, as far as the neighbouring changes'),
  p: z.number().min(0).max(1).describe('The share of random orders of the points that look as much like a change'),
});

const series = z.strictObject({
  metric: z.string().describe('Such as actor/ask median, or steady registers read baseline p99'),
  label: z.string().optional().describe('The name that reports show, such as shop GET /orders p50. Absent: the metric'),
  source: z
    .strictObject({ kind: z.enum(['microbenchmark', 'scenario', 'command']), name: z.string() })
    .optional()
    .describe('The benchmark or scenario that has the metric. A command stands for another benchmark runner'),
  quantity: requestQuantity.optional().describe('Present for the failures and counts of a request'),
  cost: z
    .strictObject({ kind: z.enum(ACCOUNT_KINDS), figure: z.enum(COST_FIGURES), operations: z.int().min(0).optional() })
    .optional()
    .describe('Present for a cost of a cluster, as in `costs` of the first result'),
  unit: z.enum(TREND_UNITS),
  better: z.enum(['lower', 'higher']),
  machine: z.int().min(0).describe('Index into machines'),
  variant: z
    .int()
    .min(1)
    .describe('Series of the same name and machine whose scenarios were configured differently are numbered'),
  branch: z
    .string()
    .optional()
    .describe('Absent for the main branch. A branch without a recorded name is called after its latest measured commit'),
  tolerance: z.number().min(0).optional().describe("The share by which a benchmark's count may change and still be the same"),
  exact: z
    .literal(true)
    .optional()
    .describe('Counted instructions: each point is compared with the last change, and no test is needed'),
  points: z.array(point).min(1).describe('By the ancestry of their commits, and then by time'),
  band: z
    .strictObject({ low: z.number(), median: z.number(), high: z.number(), points: z.int().min(1) })
    .optional()
    .describe(
      'Where the next point is expected: three robust standard deviations around the median of the points since the last change. Absent when they are too few',
    ),
  changes: z.array(change).optional().describe('Suspected changes. Absent when the points are too few to tell'),
});
export type Trend = z.infer<typeof series>;

export function trendName({ metric, label = metric, variant, branch }: Trend): string {
  const details = [...(branch === undefined ? [] : [`branch ${branch}`]), ...(variant === 1 ? [] : [`configuration ${variant}`])];
  return details.length === 0 ? label : `${label} (${details.join(', ')})`;
}

export const trendsSchema = z.strictObject({
  schema: z.literal('windtunnel-history'),
  schemaVersion: z.literal(TRENDS_VERSION),
  machines: z
    .array(z.record(z.string(), z.string()))
    .describe('What times depend on: results of different machines are different series. Each has the facts of its last result'),
  results: z.array(
    z.strictObject({ id: z.string(), startedAt: z.string(), commit: z.string().optional(), machine: z.int().min(0) }),
  ),
  refused: z.array(z.strictObject({ path: z.string(), reason: z.string() })).describe('Files that are not read, and why'),
  unknownCommits: z
    .int()
    .min(1)
    .optional()
    .describe('Number of commits that git did not know. Their results are ordered by time'),
  notes: z
    .array(z.string())
    .optional()
    .describe('Why the times of a scenario began a new series, and how to continue the earlier one'),
  since: z
    .strictObject({
      ref: z.string(),
      results: z.int().min(0).describe('Number of results whose commit is part of HEAD and not of ref'),
      unjudged: z.int().min(0).optional().describe('Number of those results that are in no series with enough points for a test'),
      withNewSetUp: z
        .int()
        .min(1)
        .optional()
        .describe('Number of the newest results that are undecided, because another configuration or machine began a new series'),
      regressions: z
        .array(z.strictObject({ series: z.int().min(0), change: z.int().min(0) }))
        .describe(
          'Changes for the worse at those results, as indexes into series and its changes. With any, the exit code is 94',
        ),
    })
    .optional()
    .describe('Present with --since'),
  falseRate: z
    .number()
    .describe('At most this share of series without a change shows one, as long as their points come in random order'),
  leastPoints: z.int().describe('Minimum number of points for a series to be tested for changes'),
  series: z.array(series),
  questions,
});
export type Trends = z.infer<typeof trendsSchema>;
