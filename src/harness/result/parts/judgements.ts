// What checkers and thresholds decided, in run.json.

import { z } from 'zod';
import { violation } from '../documents/checked-history.ts';
import { count, ms } from '../fields.ts';
import { metricKind } from './script.ts';

export const checkResult = z.strictObject({
  checker: z.string(),
  workload: z
    .string()
    .optional()
    .describe('Kind of the workload whose operations were checked; absent for what the nodes said of themselves'),
  hook: z
    .enum(['verify', 'teardown'])
    .optional()
    .describe("The scenario's function that has made this check. `checker` is then the name of its rule"),
  verdict: z.enum(['valid', 'violated', 'unknown']),
  reason: z.string().optional(),
  symptoms: z
    .array(z.string())
    .optional()
    .describe("Kinds of violations, such as 'lost' or 'G-single', if the checker tells them apart"),
  atMs: ms
    .optional()
    .describe('When the operation began that shows what went wrong, from the start of the scenario; absent where none does'),
  operations: count,
  durationMs: ms,
  counts: z.record(z.string(), z.number()).describe('What the checker counted, such as { acknowledged: 812, lost: 0 }'),
  promised: z.string().optional().describe('The consistency model that was required; absent for linearizability that held'),
  strongest: z.string().optional().describe("The strongest promise that held, or 'none'; absent if the checker does not know"),
  explanation: z.string().optional().describe('Text for people, on a violation'),
  violations: z.array(violation).optional().describe('The operations that contradict each other, for drawing'),
  explanationFile: z.string().optional().describe('The same as a file, relative to the folder of run.json'),
});
export type CheckResult = z.infer<typeof checkResult>;

export const checkedOperations = z.strictObject({
  operations: count.describe('Operations whose results were checked, those of the warm-up too'),
  of: count.describe('All operations'),
  succeeded: count.describe('Checked operations that did not end in an error'),
});
export type CheckedOperations = z.infer<typeof checkedOperations>;

export const thresholdResult = z.strictObject({
  metric: z.string().describe('Such as response_time{phase:recovery}'),
  threshold: z.string().describe('Such as p(99)<500'),
  observed: z.number().optional().describe('Absent when nothing was measured; the threshold has then not passed'),
  isDefault: z.literal(true).optional().describe('A default threshold, which the scenario may replace'),
  script: metricKind
    .optional()
    .describe("Present if `metric` is one of a k6 script, with k6's meaning. It may pass without `observed`"),
  bound: z
    .enum(['at least', 'at most'])
    .optional()
    .describe('`observed` is only a bound of what was asked for, as when arrivals were dropped'),
  note: z.string().optional().describe('Why it is only a bound, undecided or not measured'),
  untimed: count
    .optional()
    .describe('Operations or streams that a threshold on times selects, and that have no time. Absent without any'),
  fewSamples: count
    .optional()
    .describe('Number of samples that a percentile rests on. Present only if fewer than 10 of them lie above it'),
  withWarmUp: z
    .number()
    .optional()
    .describe('The value with the warm-up included. Present only if the threshold held, and would not hold with that value'),
  covers: z
    .array(z.strictObject({ load: z.string(), name: z.string() }))
    .optional()
    .describe("Only for a threshold on failures with tags of the user's: the subjects for which it replaces the defaults"),
  periods: z
    .array(ms)
    .optional()
    .describe(
      'Only for a threshold on failures with the tag fault: the starts of the entries of `phases` that the fault or its recovery overlaps',
    ),
  unsampled: z.literal(true).optional().describe('It selects no sample, so its value counts as 0. It gets no tick'),
  undecided: z.literal(true).optional().describe('The evidence does not say whether it holds; it has not passed'),
  passed: z.boolean(),
  aborted: z.boolean(),
});
export type ThresholdResult = z.infer<typeof thresholdResult>;
