// Draws results with failing reasons of every kind, for the property that no reader of a run drops a reason.

import { EXIT } from '../../../runtime/exit-code.ts';
import type { Random } from '../../../runtime/random.ts';
import { effectOf } from '../../observe/ledger/testing/timed-ledger.ts';
import { type Reason, reason as reasonSchema } from '../../result/parts/reasons.ts';
import type { ScenarioResult } from '../../result/schema.ts';

const EXIT_CODES = [EXIT.violated, EXIT.invalid, EXIT.thresholds, EXIT.error];

/** The kinds come from the schema, so that a new kind is drawn too. */
const FIELDS = new Map(
  reasonSchema.options.flatMap(({ shape }) => {
    const kinds: readonly Reason['kind'][] = 'options' in shape.kind ? shape.kind.options : [shape.kind.value];
    return kinds.map((kind) => [kind, Object.keys(shape)] as const);
  }),
);
export const REASON_KINDS = [...FIELDS.keys()];

/** Keeps the fields that this kind of reason has. */
function asReason(all: Pick<Reason, 'kind' | 'exitCode'>): Reason {
  return Object.fromEntries(Object.entries(all).filter(([field]) => FIELDS.get(all.kind)?.includes(field))) as Reason;
}

function createLedger(kind: Reason['kind']): ScenarioResult['ledger'] {
  const counts = { expected: 9, done: 9, missing: 0, unsure: 0, twice: 0, surplus: 0, failed: 0, isActive: false };
  const entry = { effect: effectOf({ name: 'INSERT a' }), ...counts, [kind === 'repeated-work' ? 'twice' : 'missing']: 1 };
  const unsteady = kind === 'doubtful-work' ? [{ from: 'worker', to: 'db', name: 'INSERT b', count: 7, isActive: false }] : [];
  return { entries: [{ ...entry, timeline: { expected: [], done: [] } }], unsteady, accepted: 9, at: [], waitedMs: 9 };
}

/**
 * Returns the fields of a result that has one failing reason, and what that reason refers to. The rest of the result may look
 * healthy, as it would to a reader that does not know the kind. The result needs a fault.
 */
export function withReason(kind: Reason['kind'], load: string, random: Random): Partial<ScenarioResult> {
  const subject = { kind: random.pick(['operation', 'check', 'iteration'] as const), load, name: 'GET' };
  const indexes = {
    casualty: 0,
    invalid: 0,
    fault: 0,
    threshold: 0,
    ownMetric: 0,
    load: 0,
    period: 0,
    stop: 0,
    entry: 0,
    write: 0,
  };
  const counts = { subject, subjects: [subject], failed: 9, tried: 9, allowed: 0.01 };
  const silence = { phase: 'after', fromMs: 0, toMs: 9_000, failures: [{ code: 'HTTP_500', outcome: 'fail', count: 9 }] };
  const others = { silence, operation: 'GET', beforeMs: 1, afterMs: 9, place: '/login', count: 9, requests: 9 };
  const refused = { code: 'lock-held', count: 9, inARow: 9, forMs: 9_000 };
  const metric = { threshold: 'count<1', metric: 'operations_lost' };
  return {
    reasons: [asReason({ kind, exitCode: random.pick(EXIT_CODES), ...indexes, ...counts, ...others })],
    subjects: [{ ...subject, longestMs: 1, periods: [{ phase: 'after', startMs: 0, succeeded: 9, failures: [], refused }] }],
    thresholds: [
      {
        ...metric,
        ...(kind === 'low-percentile' && { metric: 'response_time', threshold: 'p(0.9)<1' }),
        observed: 1,
        passed: true,
        aborted: false,
      },
    ],
    loads: [{ load, ended: 9, ok: 9, failed: 0, dropped: 0, runningMs: 1, okPerSecond: 1 }],
    ownMetrics: [{ kind: 'counter', load, name: 'own' }] as ScenarioResult['ownMetrics'],
    ...(kind === 'casualty' && {
      casualties: [{ member: 'db', what: 'not-started', atMs: 1, reason: 'db did not start', lastLines: [], excused: false }],
    }),
    ...(kind === 'script-stopped' && { script: { stops: [{ kind: 'fail', message: 'stopped' }] } }),
    ...(kind.endsWith('-work') && { ledger: createLedger(kind) }),
    ...(kind === 'invalid' && { invalid: ['the links ended'] }),
  };
}
