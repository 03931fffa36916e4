// Schema of the JSON of `windtunnel compare`.

import { z } from 'zod';
import { questions } from '../parts/questions.ts';
import { cause } from './causes.ts';
import { growth } from './growth.ts';
import { profileComparison } from './profile-comparison.ts';
import { COST_UNITS } from '../parts/costs.ts';
import { nodeFigure } from '../parts/node-figures.ts';
import {
  interval,
  quantity,
  type RecordedCostRow,
  type RecordedCountRow,
  type RecordedTimeRow,
  requestQuantity,
  type SurveyRow,
} from './recorded-rows.ts';

/** Raise this version when a reader of the old format would misread the new one. */
export const COMPARISON_VERSION = 2;

const VERDICT_WORDS = ['slower', 'faster', 'inconclusive', 'incomparable', 'same'] as const;

const side = z.strictObject({
  id: z.string().describe('The name of its result folder'),
  startedAt: z.string(),
  commit: z.string().optional(),
  dirty: z.boolean().optional(),
  others: z.array(z.string()).optional().describe('The other results of the commit from which figures or verdicts were taken'),
});

const difference = z.strictObject({
  what: z.string().describe('Such as kernel'),
  base: z.string(),
  head: z.string(),
  matters: z.enum(['little', 'some', 'much']).describe('How much of a difference between times it may explain'),
});
export type Difference = z.infer<typeof difference>;

const label = z.string().optional().describe('The name that reports show, if `row` lacks the path of its request');

const measurement = z.strictObject({
  kind: z.enum(['microbenchmark', 'scenario']),
  name: z.string().describe('Name of the microbenchmark or the scenario'),
  metric: z.string().describe('Such as median, or registers read baseline p99'),
  row: z
    .string()
    .optional()
    .describe("For a percentile of a scenario, the name of its row on the run's page, such as GET /orders"),
  label,
  unit: z.enum(['ns', 'ms', 'per second', 'per operation', 'bytes', 'factor']),
  better: z.enum(['lower', 'higher']),
  base: quantity.optional().describe('Absent when it was not measured'),
  head: quantity.optional(),
  ratio: z.number().positive().optional().describe('head / base. Absent when one of them is 0 or was not measured'),
  corrected: z
    .number()
    .positive()
    .optional()
    .describe(
      'The ratio corrected for the speed of the machine, if that is known. For a scenario it lies between 1 and the ratio, and a fixed rate has none. Reports do not show it',
    ),
  ratioInterval: interval
    .optional()
    .describe(
      'Ratios of the ends of the two intervals. Covers at least 90 % of the variation within the recordings, but not the larger variation between recordings',
    ),
  verdict: z.enum(VERDICT_WORDS),
  reason: z.string().optional().describe('Why there is no clearer verdict'),
});

const requestComparison = z.strictObject({
  scenario: z.string(),
  row: z.string().describe("The name of the row on the run's page"),
  label,
  quantity: requestQuantity.describe('Failures are in percent. The others are for one successful request'),
  base: z.number().min(0),
  head: z.number().min(0),
  verdict: z.enum(['more', 'fewer', 'changed', 'same']).describe('`changed` is within the limit that the gate has for the count'),
  reason: z
    .string()
    .optional()
    .describe('Present if only some requests have risen, and says how many. `head` is then their median'),
  causes: z.array(cause).optional().describe('The statements or calls that account for the change, the largest first'),
});

const surveyComparison = z.strictObject({
  scenario: z.string(),
  load: z.string(),
  row: z.string().describe('The name of the request'),
  figure: z.string().describe("'time alone', or 'CPU time of' and a service"),
  base: z.number().min(0).describe('The median, in milliseconds'),
  head: z.number().min(0),
  verdict: z.enum(VERDICT_WORDS),
});

const clusterComparison = nodeFigure.omit({ value: true }).extend({
  scenario: z.string(),
  unit: z.enum(COST_UNITS),
  account: z.string().optional().describe("Present for a figure of `costs` in run.json, such as 'each write'"),
  isOwnCounter: z.literal(true).optional().describe('The figure is a counter of the members, of which more need not be worse'),
  base: z.number().min(0),
  head: z.number().min(0),
  verdict: z.enum(['worse', 'better', 'no clear change']),
  doubt: z.string().optional().describe('Why the machine may have caused the change'),
});

const countedWork = z.strictObject({ counted: z.int().min(0), operations: z.int().min(1) });

export const countComparison = z.strictObject({
  benchmark: z.string(),
  count: z.string().describe('What was counted, such as messages'),
  base: countedWork,
  head: countedWork,
  verdict: z
    .enum(['more', 'fewer', 'same', 'undecided'])
    .describe('For each operation, within the tolerance. Instructions are the same within 0.5 %, and only they can be undecided'),
  tolerance: z
    .number()
    .positive()
    .optional()
    .describe("The share by which BASE's benchmark lets it change. Absent if it is exact"),
  accepted: z.string().optional().describe("The reason in a gate's accepted.json that allows the rise"),
  reason: z.string().optional().describe('Why it is undecided'),
});
export type CountComparison = z.infer<typeof countComparison>;

const correctWord = z.enum(['valid', 'violated', 'unknown', 'unchecked']);

const correctnessComparison = z.strictObject({
  scenario: z.string(),
  base: correctWord,
  head: correctWord,
  reason: z.string().optional().describe('What the checkers of HEAD say'),
});
export type CorrectnessComparison = z.infer<typeof correctnessComparison>;

const allocation = z.strictObject({
  benchmark: z.string(),
  base: z.number().min(0).describe('Bytes per operation'),
  head: z.number().min(0),
});
export type Allocation = z.infer<typeof allocation>;

export const comparisonSchema = z.strictObject({
  schema: z.literal('windtunnel-comparison'),
  schemaVersion: z.literal(COMPARISON_VERSION),
  base: side,
  head: side,
  differences: z.array(difference).describe('Differences between the machines'),
  onTimes: z.string().describe('How to interpret the verdicts on times'),
  machine: z
    .number()
    .positive()
    .optional()
    .describe('HEAD / BASE of the time that the yardstick took: above 1 where the machine was slower. Absent when one has none'),
  drift: z
    .strictObject({ ratio: z.number().positive(), measurements: z.int().min(1) })
    .optional()
    .describe('The median of the ratios of the microbenchmarks: a change in all of them probably comes from the machine'),
  correctness: z
    .array(correctnessComparison)
    .describe('Scenarios whose verdict changed, or is violated in both. Gated: one that is violated in HEAD'),
  measurements: z.array(measurement).describe('Reported, never gated'),
  requests: z.array(requestComparison).optional().describe('Failures, response bytes and calls of each request. Not gated'),
  survey: z.array(surveyComparison).optional().describe('The times of single requests, for the routes that both surveys have'),
  cluster: z.array(clusterComparison).optional().describe("The nodes' own figures, and the times of elections. Not gated"),
  uncounted: z.array(z.string()).optional().describe('Scenarios whose calls changed, but were not counted for every request'),
  growth: z.array(growth).optional().describe('Where the time of slower scenarios went. Absent if none is, or without traces'),
  profiles: z
    .array(profileComparison)
    .optional()
    .describe('The functions that have grown in the CPU profiles of each service. Not gated. Absent without profiles'),
  moreFailures: z
    .array(z.strictObject({ scenario: z.string(), base: z.number().min(0).max(1), head: z.number().min(0).max(1) }))
    .optional()
    .describe(
      'Scenarios in which many more requests or operations failed, with the shares that did. Not gated. Absent without any',
    ),
  newFindings: z
    .array(z.strictObject({ scenario: z.string(), kind: z.string(), sentence: z.string() }))
    .optional()
    .describe('Findings of HEAD whose kind BASE does not have for that service. Absent without any'),
  counts: z.array(countComparison).describe('Deterministic, and gated: one that rose is a regression'),
  allocations: z.array(allocation).describe('Measured, therefore reported and not gated'),
  onlyInBase: z.array(z.string()),
  onlyInHead: z.array(z.string()),
  questions,
  exit: z.strictObject({
    code: z.int().describe('0; 94: a deterministic count rose; 95: correctness was violated; 96: a question is undecided'),
    reasons: z.array(z.string()),
  }),
});
export type ComparisonDocument = z.infer<typeof comparisonSchema>;

/** A comparison as the code and the reports know it. `toComparisonDocument` makes its JSON. */
export interface Comparison extends Omit<ComparisonDocument, 'measurements' | 'requests' | 'survey' | 'cluster'> {
  readonly measurements: readonly RecordedTimeRow[];
  /** Absent without a scenario in common. */
  readonly requests?: readonly RecordedCountRow[];
  readonly survey?: readonly SurveyRow[];
  readonly cluster?: readonly RecordedCostRow[];
}

/** Formats a count per operation, with enough digits to show the smallest difference that matters. */
export function perOperation({ counted, operations }: CountComparison['base'], tolerance = 0): string {
  return String(Number((counted / operations).toPrecision(tolerance < 0.01 ? 9 : 4)));
}

/** Returns HEAD's count per operation, divided by BASE's. A total of 0 in BASE counts as 1. */
export function findCountRatio({ base, head }: CountComparison): number {
  return (head.counted * base.operations) / (Math.max(1, base.counted) * head.operations);
}
