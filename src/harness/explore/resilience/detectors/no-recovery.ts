import { formatDuration } from '../../../../runtime/duration.ts';
import type { Reason } from '../../../result/parts/reasons.ts';
import type { SubjectId } from '../../../result/parts/subjects.ts';
import { reasonsFor } from '../../../verdict/decide.ts';
import { isWorse } from '../../../verdict/recovery-evidence.ts';
import type { Detection, Suspicion, WeaknessDetector } from '../detector.ts';
import { describePastFailure, type RowEvidence } from '../evidence.ts';
import type { ObservedOperation } from '../run-evidence.ts';
import { countCalls, describeFailures, failuresAmong, type OperationId } from '../operations.ts';
import { describeGrowth, hasWaited, OVERLOAD_REMEDY } from '../overload.ts';

/** An operation works again after this many successes in a row, if it had only failed before them. */
const MIN_SUCCESSES = 5;

const SLOW_REMEDY =
  'Shorten the time for which a circuit breaker stays open, or the longest back-off. If this time is acceptable, raise --recovery.';

/** A breaker that stale connections have opened lets few requests through, so the pool needs long to lose them all. */
const IDLE_REMEDY = `Let the pool test a connection before it lends it. ${SLOW_REMEDY}`;

export const noRecovery: WeaknessDetector = {
  kind: 'no-recovery',
  harm: 'lasting-outage',
  remedy:
    'Discard broken connections, give each one back to its pool on every path, and reconnect with a back-off of a few seconds at most.',
  explains: ['leaks', 'needs-optional', 'no-recovery'],
  watchesAfterwards: true,
  names: (reason, { operation }) => operation !== undefined && namesUnrecovered(reason, operation),
  detect: (evidence) => [...evidence.operations, ...evidence.assertions].flatMap((each) => judgeRecovery(each, evidence)),
};

/** Whether the reason says that the operation, or a flow around it, has not recovered. */
export function namesUnrecovered(reason: Reason, operation: OperationId): boolean {
  return unrecoveredIn(reason).some((subject) => isAbout(subject, operation, true));
}

function unrecoveredIn(reason: Reason): readonly SubjectId[] {
  if (reason.kind === 'recovery-unknown') return reason.subjects;
  // Without a subject, the reason is about all operations of its load.
  if (reason.kind === 'stopped-working') return [reason.subject ?? { kind: 'iteration', load: reason.load, name: '' }];
  return reason.kind === 'not-recovered' || reason.kind === 'still-waiting' ? [reason.subject] : [];
}

/** @param withOuter whether a step or an iteration counts, which fails together with a request inside it */
function isAbout({ kind, load, name }: SubjectId, operation: OperationId, withOuter: boolean): boolean {
  if (load !== operation.load || (kind === 'check') !== (operation.assertion === 'check')) return false;
  return name === operation.operation || (withOuter && (kind === 'iteration' || kind === 'step'));
}

function judgeRecovery(operation: ObservedOperation, evidence: RowEvidence): (Detection | Suspicion)[] {
  const { row, fault, recoveryMs, result, isWatchedLongest } = evidence;
  const { name, calm, after, late } = operation;
  const counts = countCalls(late);
  const lastFailure = failuresAmong(late).at(-1);
  if (lastFailure === undefined || calm.succeeded === 0) return [];
  const isInVerdict = reasonsFor(result).some(
    (reason) => reason.kind === 'not-recovered' && isAbout(reason.subject, operation, false),
  );
  // A few failures may be chance, or one broken connection in a pool.
  if (!isInVerdict && !isWorse(calm, counts))
    return counts.failed * calm.tried > 2 * calm.failed * counts.tried ? [{ operation, needs: 'watchesLonger' }] : [];
  if (evidence.mayRecoverLater) return [{ operation, needs: 'watchesLongest' }];
  const failing = after.slice(0, after.indexOf(lastFailure) + 1);
  const meanGap = failing.length / failuresAmong(failing).length;
  const worksAgain = after.length - failing.length >= MIN_SUCCESSES * meanGap ** 2;
  const since = formatDuration(lastFailure.startMs - fault.endMs);
  // A caller that sends more than before, and waits in vain, has working connections to an overloaded service.
  const growth = !worksAgain && hasWaited(operation, late) ? describeGrowth(evidence) : [];
  const detection: Detection = {
    operation,
    label: worksAgain ? `recovers only after ${since}` : isWatchedLongest ? 'does not recover' : `still fails after ${since}`,
    sentence: worksAgain
      ? `\`${name}\` recovers slowly: it fails until ${since} after ${describePastFailure(row)}.`
      : `\`${name}\` does not recover: it still fails ${since} after ${describePastFailure(row)}, when the run ends.`,
    evidence: [
      `after the ${formatDuration(recoveryMs)} that it had to recover, ${describeFailures(late, operation)}`,
      `without faults, ${calm.failed} of ${calm.tried} failed`,
      ...growth,
    ],
    ...(growth.length > 0 && { remedy: OVERLOAD_REMEDY }),
    ...(worksAgain && { remedy: evidence.resumeMs === undefined ? SLOW_REMEDY : IDLE_REMEDY }),
    // No busy machine fails every request for a minute.
    certainty: isWatchedLongest && countCalls(after).succeeded === 0 ? 'certain' : 'likely',
    // The default verdict of a run has this rule.
    thresholds: {},
  };
  return worksAgain || isWatchedLongest ? [detection] : [detection, { operation, needs: 'watchesLongest' }];
}
