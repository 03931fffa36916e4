// Schema of the JSON of `windtunnel bisect`, from which its text is made.

import { z } from 'zod';
import { question } from '../parts/questions.ts';
import { countComparison } from './comparison.ts';
import { measuredGateRow } from './rows.ts';

/** Raise this version when a reader of the old format would misread the new one. */
export const BISECT_VERSION = 1;

const OPEN_REASONS = ['broken', 'merge', 'spread', 'unconfirmed', 'interrupted'] as const;
export type OpenReason = (typeof OPEN_REASONS)[number];

const commit = z.strictObject({
  commit: z.string().describe('The full id'),
  subject: z.string(),
});

const change = z
  .union([z.strictObject({ row: measuredGateRow }), z.strictObject({ count: countComparison })])
  .describe("The figure as gate.json has it: a row of `subjects`, or a benchmark's entry of `counts`");
export type BisectChange = z.infer<typeof change>;

const slowdown = z.strictObject({
  factor: z
    .number()
    .positive()
    .optional()
    .describe('How many times worse the figure got. Absent if it rose from 0, or has no size'),
  change,
});

const step = commit.extend({
  parent: z.string().describe('The commit that it was confirmed against'),
  isMerge: z.boolean().describe('Whether the merge commit is the cause, and not a commit of the merged branch'),
  ...slowdown.shape,
});
export type BisectStep = z.infer<typeof step>;

const range = z.strictObject({
  from: z.string(),
  to: z.string(),
  why: z
    .enum(OPEN_REASONS)
    .describe(
      'broken: the commits before `to` cannot be measured. merge: the merged branch by itself cannot be judged, or explains too little. spread: many small steps. unconfirmed: no commit was clearly worse than its parent',
    ),
  commits: z.array(commit).describe('The commits that `to` has and `from` lacks'),
  ...slowdown.shape,
});
export type BisectRange = z.infer<typeof range>;

const comparison = z.strictObject({
  from: z.string(),
  to: z.string(),
  outcome: z
    .enum(['above', 'below', 'slower', 'not slower', 'undecided', 'broken'])
    .describe('above and below: whether a quick probe saw a large part of the slowdown. Only the other outcomes are verdicts'),
  factor: z.number().positive().optional().describe('An estimate of how many times worse `to` is'),
  reason: z.string().optional().describe('Why the commits could not be compared'),
  rounds: z.int().min(0),
  seconds: z.number().min(0),
});
export type BisectComparison = z.infer<typeof comparison>;

export const bisectSchema = z.strictObject({
  schema: z.literal('windtunnel-bisect'),
  schemaVersion: z.literal(BISECT_VERSION),
  status: z.enum(['complete', 'interrupted']),
  startedAt: z.string(),
  finishedAt: z.string(),
  command: z.array(z.string()),
  seed: z.int().min(0),
  good: commit,
  bad: commit,
  commitCount: z.int().min(1).describe('Number of commits that BAD has and GOOD lacks'),
  outcome: z
    .enum(['found', 'range', 'not worse', 'not compared'])
    .describe(
      'found: see `commit`. range: see `ranges`. The other two say that BAD is not worse than GOOD, or that this is unknown',
    ),
  commit: z
    .string()
    .optional()
    .describe('The full id of the commit that caused the slowdown, or its largest step. Absent without an answer'),
  figure: z.string().optional().describe('The id of the figure that was followed, or else the text of --figure'),
  ends: slowdown.optional().describe('The figure in GOOD and in BAD'),
  steps: z.array(step).describe('The commits that are worse than their parents, oldest first'),
  ranges: z.array(range).describe('Slowdowns whose commit is unknown'),
  others: z.array(z.string()).describe('Ids of further figures that were seen to be worse in BAD. --figure follows one of them'),
  reasons: z.array(z.string()).describe('Why the two ends could not be compared, or what their comparison has missed'),
  warnings: z.array(z.string()).describe("The gate's warnings on the two ends"),
  comparisons: z.array(comparison).describe('All comparisons after that of the two ends, in their order'),
  questions: z.array(question).describe('The question of the command with its answer, from which the exit code follows'),
  exit: z.strictObject({
    code: z.int().describe('0 found, 96 no answer, 105 interrupted'),
    reasons: z.array(z.string()),
  }),
});
export type Bisect = z.infer<typeof bisectSchema>;
