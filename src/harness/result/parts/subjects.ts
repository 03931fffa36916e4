// Schema for the "subjects" in run.json. A subject is anything that can fail, such as an operation, a request or a check. Each
// has its counts over time.

import { sum } from '../../../runtime/sum.ts';
import { z } from 'zod';
import { count, ms, phase } from '../fields.ts';

/** Error code of an operation that was still in flight when its load's graceful stop was over. */
export const CUT_OFF = 'cut-off';

export const subjectId = z.strictObject({
  kind: z
    .enum(['operation', 'iteration', 'request', 'step', 'check', 'connection'])
    .describe(
      'iteration: a whole flow. operation: what any other workload does. Either may be a choice of a mix. request: a request or stream inside an operation',
    ),
  load: z.string(),
  name: z.string(),
});
export type SubjectId = z.infer<typeof subjectId>;

/** Code of the refusal of a transaction. Reports call these operations aborted, and the other refusals refused. */
export const ABORTED = 'transaction-aborted';

const refusals = z.strictObject({
  code: z.string().describe("Such as 'cas-mismatch', 'lock-held' or 'transaction-aborted'"),
  count,
  inARow: count.describe('Refusals after the last success of the period that was not refused'),
  forMs: ms.describe('Time from the first to the last of the refusals in a row'),
});

const failures = z
  .array(z.strictObject({ code: z.string(), outcome: z.enum(['fail', 'info']), count }))
  .describe(`By error code. Operations with the code '${CUT_OFF}' were unfinished`);
export type Failures = z.infer<typeof failures>;

export const silence = z.strictObject({
  phase: phase.describe('Phase of the last failure'),
  fromMs: ms.describe('End of the success before it, or start of the first failure, whichever is later'),
  toMs: ms.describe('End of the last failure'),
  failures,
});
export type Silence = z.infer<typeof silence>;

export const silences = z
  .strictObject({
    longest: silence.optional().describe('The longest one that a success has ended'),
    final: silence.optional().describe('The one that no success has ended'),
  })
  .describe('Times with failures and without a success, outside faults and their recovery');
export type Silences = z.infer<typeof silences>;

export const loadSilences = z.strictObject({ load: z.string(), ...silences.shape });
export type LoadSilences = z.infer<typeof loadSilences>;

const period = z.strictObject({
  phase,
  startMs: ms.describe('Start of the entry of `phases` in which these began. One that a fault began in counts in that fault'),
  succeeded: count,
  failures,
  refused: refusals.optional().describe('The part of `succeeded` that the system refused or aborted. Absent without any'),
  uncaught: count.optional().describe('Errors of a request or step that failed its operation. Absent without any'),
  lastSuccessMs: ms.optional().describe('When the last success ended, milliseconds from the start of the scenario'),
  lastFailureMs: ms.optional().describe('When the last failure ended'),
});
export type Period = z.infer<typeof period>;

export const subject = z.strictObject({
  ...subjectId.shape,
  longestMs: ms.describe('Duration of the longest success, with its pauses'),
  refusesForMs: ms.optional().describe('How long a sound system may refuse it, as while a lock is held. Absent if it need not'),
  periods: z.array(period).describe('In order of time, without those in which it was not tried'),
  silences: silences.optional(),
});
export type Subject = z.infer<typeof subject>;

/** The total counts of several periods. */
export interface Tally {
  readonly succeeded: number;
  readonly failed: number;
  readonly tried: number;
}

export function tally(periods: readonly Pick<Period, 'succeeded' | 'failures'>[]): Tally {
  const succeeded = sum(periods, (each) => each.succeeded);
  const failed = sum(periods, (each) => countFailed(each.failures));
  return { succeeded, failed, tried: succeeded + failed };
}

export function countFailed(all: Failures): number {
  return sum(all, (each) => each.count);
}

/** Counts one more failure. */
export function addFailure(all: Failures, { code, outcome }: Omit<Failures[number], 'count'>): void {
  const same = all.find((failure) => failure.code === code && failure.outcome === outcome);
  if (same === undefined) all.push({ code, outcome, count: 1 });
  else same.count++;
}

/** Whether all these failures are timeouts, of whichever client, or were cut off. */
export function isUnanswered(all: readonly { readonly code: string }[]): boolean {
  return all.every(({ code }) => code === CUT_OFF || /deadline|timed?_?out/i.test(code));
}

/** Whether the subject is a whole operation of its load, and not a part of an operation such as a request, step or check. */
export function isOperation({ kind }: Pick<SubjectId, 'kind'>): boolean {
  return kind === 'operation' || kind === 'iteration';
}

/** Whether the phase is `fault` (a fault is active) or `recovery` (the time just after a fault). */
export function isDisturbed({ phase: name }: Pick<Period, 'phase'>): boolean {
  return name === 'fault' || name === 'recovery';
}

export function identify({ kind, load, name }: SubjectId): SubjectId {
  return { kind, load, name };
}
