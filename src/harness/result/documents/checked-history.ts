// Schema of the JSON in which `windtunnel check` reports on a recorded history.

import { z } from 'zod';
import { deferred } from '../../../runtime/deferred.ts';
import { count } from '../fields.ts';

/** Raise this version when a reader of the old format would misread the new one. */
export const CHECKED_HISTORY_VERSION = 1;

const operation = z.strictObject({
  name: z.string().optional().describe('Name of the operation in `dependencies`, such as T1'),
  index: count.describe('Index of the event that invoked the operation'),
  process: z.number(),
  text: z.string().describe('The operation and its result, in words'),
  outcome: z.enum(['ok', 'fail', 'unknown']),
  calledAt: count.describe('Position of its invocation among the events'),
  returnedAt: count.optional().describe('Position of its completion. Absent when the outcome is unknown'),
  calledMs: z.number().optional().describe('Milliseconds since the start. Absent when the history has no times'),
  returnedMs: z.number().optional(),
  isStuck: z.boolean().describe('Whether it is the one that fits into no order'),
});
export type InvolvedOperation = z.infer<typeof operation>;

const dependency = z.strictObject({
  before: z.string().describe('Name of an operation'),
  after: z.string(),
  kind: z.enum(['ww', 'wr', 'rw', 'process', 'real time']),
  text: z.string(),
});

export const violation = z.strictObject({
  title: z.string().describe('Such as "G-single (read skew)"'),
  operations: z.array(operation),
  dependencies: z.array(dependency).describe('Each leads to the next, the last to the first. Empty when it is not a cycle'),
});
export type ViolationPicture = z.infer<typeof violation>;

const result = deferred(() =>
  z.strictObject({
    checker: z.string(),
    verdict: z.enum(['valid', 'violated', 'unknown']),
    reason: z.string().optional().describe('Absent when valid'),
    counts: z.record(z.string(), z.number()),
    satisfies: z.array(z.string()).optional().describe('Consistency models that hold, from the strongest'),
    explanation: z.string().optional().describe('Lines for people, when violated'),
    violations: z.array(violation),
  }),
);

export type CheckedResult = z.infer<typeof result>;

export const checkedHistorySchema = deferred(() =>
  z.discriminatedUnion('verdict', [
    z.strictObject({
      version: z.literal(CHECKED_HISTORY_VERSION),
      path: z.string(),
      verdict: z.enum(['valid', 'violated', 'unknown']).describe('The worst of the results'),
      reason: z.string().optional().describe('Why it is unknown although no checker says so'),
      note: z.string().optional().describe('What the verdict leaves out, and how to include it'),
      format: z.string(),
      model: z.string(),
      consistency: z.string().describe('The consistency model that was asked for'),
      evidence: z
        .strictObject({ operations: count, succeeded: count, failed: count, unknown: count, keys: count })
        .describe('Counts on which the verdict is based. `keys` is 0 if no operation names a key'),
      durationMs: z.number().min(0),
      results: z.array(result),
    }),
    z.strictObject({
      version: z.literal(CHECKED_HISTORY_VERSION),
      path: z.string(),
      verdict: z.literal('refused').describe('The file is not a history that can be checked'),
      error: z.string(),
    }),
  ]),
);
export type CheckedHistory = z.infer<typeof checkedHistorySchema>;
