// sweep.json: the variants of a sweep, and a table for each figure that was measured.

import { z } from 'zod';
import { count, ms, timestamp } from '../fields.ts';
import { environment } from '../parts/machine.ts';
import { maxRate } from '../parts/max-rate.ts';
import { question } from '../parts/questions.ts';

export const SWEEP_VERSION = 1;
export const SWEEP_FILE = 'sweep.json';

const variantIndex = count.describe('Index into `variants`');
const factor = z.number().positive();
const interval = z.tuple([factor, factor]);

const setting = z.strictObject({
  kind: z.enum(['variable', 'package', 'commit']),
  name: z.string().describe("As it was written: 'POOL', 'npm:lodash'. The commits of --commits are called 'commit'"),
  values: z.array(z.string()),
  isMentioned: z.boolean().optional().describe('Whether a file or command that can read the variable has its name'),
  hasEffect: z.boolean().optional().describe('Whether it changed a figure or an outcome. Absent if too little was measured'),
});
export type SweptSetting = z.infer<typeof setting>;

const variant = z.strictObject({
  name: z.string(),
  choices: z.array(count).describe('For each entry of `settings`, an index into its `values`'),
  subject: z.string().optional().describe("The first line of the commit's message"),
});
export type SweptVariant = z.infer<typeof variant>;

const problem = z.strictObject({
  kind: z
    .enum(['violation', 'error', 'thresholds', 'undecided'])
    .describe('error: it could not be built, started or measured. undecided: a run was invalid, or left a check open'),
  reason: z.string(),
});
export type VariantProblem = z.infer<typeof problem>;

const load = z.strictObject({
  p50: ms.optional().describe('Response time of successes. Absent without any'),
  p95: ms.optional(),
  okPerSecond: z.number().min(0),
  failedShare: z.number().min(0).max(1).describe('Requests that failed, and arrivals that were never sent'),
});
export type VariantLoad = z.infer<typeof load>;

const limit = maxRate.pick({ isAtLeast: true, endedBy: true, resource: true });
export type VariantLimit = z.infer<typeof limit>;

const row = z.strictObject({
  variant: variantIndex,
  samples: z.array(z.number().min(0)).describe('Each measurement, in the order in which they were taken'),
  value: z
    .number()
    .min(0)
    .optional()
    .describe("The median of the samples. For a microbenchmark, the reference's value times the factor"),
  factor: factor.optional().describe("The figure divided by the reference's, from the rounds that measured both"),
  interval: interval.optional().describe('95 % interval of the factor. For highest rates, the range that the tries leave open'),
  isRanked: z.boolean().describe('Whether it can be the best. False if it failed many requests, or was not measured soundly'),
  problem: problem.optional().describe('The most serious of all rounds'),
  load: load.optional().describe('For a scenario: the medians of the rounds, and their mean share of failures'),
  limit: limit.optional().describe('With --find-max-rate: what ended the search'),
  report: z.string().optional().describe('The page of one run, relative to the folder of sweep.json'),
});
export type SweepRow = z.infer<typeof row>;

const ranking = z.discriminatedUnion('kind', [
  z.strictObject({ kind: z.literal('best'), variant: variantIndex }).describe('Certainly better than each other ranked variant'),
  z.strictObject({ kind: z.literal('only'), variant: variantIndex }).describe('No other variant could be ranked'),
  z.strictObject({ kind: z.literal('tie'), variants: z.array(variantIndex) }).describe('Each of these may be the best'),
  z.strictObject({ kind: z.literal('none') }).describe('No variant could be ranked'),
]);
export type Ranking = z.infer<typeof ranking>;

const step = z.strictObject({
  setting: count.describe('Index into `settings`'),
  from: variantIndex,
  to: variantIndex,
  factor,
  interval: interval.optional(),
});
export type SweepStep = z.infer<typeof step>;

const figure = z.strictObject({
  kind: z.enum(['microbenchmark', 'command', 'scenario']),
  name: z.string().describe('The benchmark or the scenario'),
  measure: z.enum(['reported', 'time', 'mean', 'throughput', 'highest rate']).describe('reported: what a command has printed'),
  unit: z.enum(['ns', 'ms', 'per second', 'bytes', 'per operation', 'percent', 'factor']),
  better: z.enum(['lower', 'higher']),
});
export type SweptFigure = z.infer<typeof figure>;

const table = figure.extend({
  rounds: count,
  reference: variantIndex.optional().describe('The first ranked variant, or else the first with a value'),
  rows: z.array(row).describe('One for each entry of `variants`'),
  ranking,
  steps: z.array(step).describe('The certain changes from one value of a setting to the next that has a figure'),
});
export type SweepTable = z.infer<typeof table>;

export const sweepSchema = z.strictObject({
  schema: z.literal('windtunnel-sweep'),
  schemaVersion: z.literal(SWEEP_VERSION),
  id: z.string().describe('The name of the result folder'),
  status: z.enum(['complete', 'interrupted']),
  startedAt: timestamp,
  finishedAt: timestamp,
  command: z.array(z.string()),
  environment,
  seed: count,
  settings: z.array(setting),
  variants: z.array(variant),
  tables: z.array(table),
  notes: z.array(z.string()).describe('What was not measured, and why'),
  questions: z.array(question),
  exit: z.strictObject({ code: z.int(), reasons: z.array(z.string()) }),
});
export type Sweep = z.infer<typeof sweepSchema>;
