// Schema for the reasons why a scenario did not pass, and for its warnings. `verdict/` decides them, and `report/`
// makes the sentences.

import { z } from 'zod';
import { count, ms } from '../fields.ts';
import { silence, subjectId } from './subjects.ts';

const exitCode = z.int().describe('The exit code that this reason asks for. 0 for a warning');

const indexInto = (list: string): z.ZodInt => count.describe(`Index into \`${list}\``);

const counted = { exitCode, subject: subjectId, failed: count, tried: count };

export const reason = z.discriminatedUnion('kind', [
  z
    .strictObject({ kind: z.enum(['violation', 'undecided-check']), exitCode, check: indexInto('checks').optional() })
    .describe('A checker found wrong results, or is undecided. Without `check`, only `verdicts.correct` says so'),
  z.strictObject({ kind: z.literal('casualty'), exitCode, casualty: indexInto('casualties') }),
  z.strictObject({ kind: z.literal('invalid'), exitCode, invalid: indexInto('invalid') }),
  z.strictObject({ kind: z.enum(['unproven-fault', 'unfinished-fault']), exitCode, fault: indexInto('faults') }),
  z
    .strictObject({
      kind: z.enum(['threshold', 'undecided-threshold', 'low-percentile', 'held-without-warm-up']),
      exitCode,
      threshold: indexInto('thresholds'),
    })
    .describe(
      'low-percentile is about a percentile such as p(0.95), and a warning if the threshold failed. held-without-warm-up is a warning of a threshold that the warm-up would break',
    ),
  z
    .strictObject({
      kind: z.literal('ambiguous-threshold'),
      exitCode,
      threshold: indexInto('thresholds'),
      ownMetric: indexInto('ownMetrics'),
    })
    .describe("A flow's own metric has the name of the built-in metric that the threshold selects"),
  z
    .strictObject({ kind: z.enum(['load-without-success', 'cut-off', 'out-of-rows']), exitCode, load: indexInto('loads') })
    .describe('cut-off and out-of-rows are warnings'),
  z
    .strictObject({
      kind: z.literal('never-succeeded'),
      ...counted,
      isCaught: z.literal(true).optional().describe("The flow caught the subject's errors"),
    })
    .describe('A warning if the errors were caught refusals, or the subject was tried too rarely'),
  z.strictObject({ kind: z.literal('too-many-failures'), ...counted, allowed: z.number().describe('A share from 0 to 1') }),
  z
    .strictObject({
      kind: z.enum(['not-recovered', 'still-waiting']),
      ...counted,
      fault: indexInto('faults'),
      workedAgainMs: ms.optional().describe('When the last failure ended, if only successes followed it'),
    })
    .describe('still-waiting: operations from before the end of `recovery` hung, and kept the load from beginning others'),
  z
    .strictObject({
      kind: z.literal('recovery-unknown'),
      exitCode,
      subjects: z.array(subjectId),
      fault: indexInto('faults'),
      wasHardlyTried: z
        .literal(true)
        .optional()
        .describe('The scenario planned time to see the recovery, but too little was tried in it'),
    })
    .describe(
      'Too little was tried after the last fault. A warning, unless a subject has kept failing since, or with `wasHardlyTried`',
    ),
  z
    .strictObject({
      kind: z.literal('no-progress'),
      exitCode,
      subject: subjectId,
      period: count.describe("Index into the subject's `periods`"),
    })
    .describe('The system kept refusing or aborting an operation. A warning if a sound system might refuse for that long'),
  z
    .strictObject({
      kind: z.enum(['stopped-working', 'outage']),
      exitCode,
      load: z.string(),
      subject: subjectId.optional().describe('Absent for the whole load'),
      silence,
      wasGeneratorBlocked: z.literal(true).optional().describe('A blocked generator may have caused the timeouts'),
    })
    .describe('Nothing succeeded any more, or for a long time, and no fault explains that. A warning if the evidence is weak'),
  z
    .strictObject({ kind: z.enum(['unfinished-work', 'repeated-work']), exitCode, entry: indexInto('ledger.entries') })
    .describe('The background work of accepted requests was lost, or done twice'),
  z
    .strictObject({ kind: z.literal('unchecked-work'), exitCode, entry: indexInto('ledger.entries') })
    .describe('Faults may have lost background work, but its writes were not counted, or the worker had not finished'),
  z
    .strictObject({ kind: z.literal('doubtful-work'), exitCode, write: indexInto('ledger.unsteady') })
    .describe('A service has had errors or faults, and its writes have no ratio that could show whether it lost work'),
  z
    .strictObject({ kind: z.literal('still-slow'), exitCode, load: z.string(), operation: z.string(), beforeMs: ms, afterMs: ms })
    .describe(
      'The median response times before the faults and in the phase `after`. A warning if some responses were quick again',
    ),
  z
    .strictObject({ kind: z.literal('redirected'), exitCode, load: z.string(), place: z.string(), count, requests: count })
    .describe('`count` of the `requests` of a load were redirected to `place`. A warning, unless that is a login page'),
  z.strictObject({ kind: z.literal('script-stopped'), exitCode, stop: indexInto('script.stops') }),
  z
    .strictObject({ kind: z.literal('empty-threshold'), exitCode, threshold: indexInto('thresholds') })
    .describe('A warning: a threshold of a k6 script has passed without any sample'),
  z.strictObject({ kind: z.literal('late-generator'), exitCode }).describe('A warning. `lateness` has the details'),
  z
    .strictObject({ kind: z.enum(['failed', 'aborted', 'slower']), exitCode })
    .describe('`statusReason` says why the scenario failed or was aborted'),
]);
export type Reason = z.infer<typeof reason>;

/** The variants of `Reason` that can have one of the given kinds. */
export type ReasonOf<Kind extends Reason['kind'], Each = Reason> = Each extends { readonly kind: infer Own }
  ? Kind extends Own
    ? Each
    : never
  : never;
