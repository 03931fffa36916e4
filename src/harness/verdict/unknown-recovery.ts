// Finds subjects (operations, requests and checks) whose recovery is not known, because the load ended too soon after the last
// fault.

import { EXIT } from '../../runtime/exit-code.ts';
import type { Reason } from '../result/parts/reasons.ts';
import type { FaultWindow } from '../result/schema.ts';
import { identify, isOperation, type Period, tally } from '../result/parts/subjects.ts';
import { isInsideOperation, type Limit, limitsOn, withoutJudged } from './limits.ts';
import {
  canBeJudged,
  type Faulted,
  isWorse,
  lastToEnd,
  latest,
  tallyBefore,
  type Watched,
  withoutConsequences,
} from './recovery-evidence.ts';
import { withoutUnfinished } from './subject-failures.ts';

/**
 * With more failures than this after the last fault, there is enough evidence to judge recovery, so it is not reported as
 * unknown.
 */
const MAX_UNJUDGED_FAILURES = 10;

/**
 * Reports the subjects (operations, requests and checks) that worked before the last fault, and were not seen to work after that
 * fault. Normally this is a warning. The run becomes invalid if a subject was still failing when the load ended, and no threshold
 * on the phase `recovery` allows those failures.
 */
export function unknownRecovery(scenario: Faulted, watched: readonly Watched[], onRecovery: readonly Limit[]): Reason[] {
  const { faults, status } = scenario;
  if (status !== 'complete') return [];
  const last = lastToEnd(faults);
  const met = watched.filter(
    ({ periods }) => Math.max(latest(periods, 'lastSuccessMs'), latest(periods, 'lastFailureMs')) >= last.startMs,
  );
  const unknown = (met.length > 0 ? met : watched).filter((each) => isUnknown(each, last));
  const failing = unknown.filter(({ subject, periods, operations }) => {
    const limits = [subject, ...(isInsideOperation(subject) ? operations : [])].flatMap((each) => limitsOn(each, onRecovery));
    const since = periods.filter((period) => period.startMs >= last.endMs).map(withoutUnfinished);
    const isWorseNow = isWorse(
      tallyBefore(periods.filter((period) => period.startMs < last.startMs)),
      tally(withoutJudged(since, limits)),
    );
    return isWorseNow && tally(since).succeeded === 0 && canBeJudged(scenario, Infinity);
  });
  const [some, exitCode] = failing.length > 0 ? [failing, EXIT.invalid] : [unknown, EXIT.passed];
  const subjects = withoutConsequences(some).map(({ subject }) => identify(subject));
  return subjects.length === 0 ? [] : [{ kind: 'recovery-unknown', exitCode, subjects, fault: faults.indexOf(last) }];
}

function isUnknown({ subject, periods }: Watched, last: FaultWindow): boolean {
  const isAfter = ({ phase, startMs }: Period): boolean => phase === 'after' && startMs >= last.endMs;
  const after = tally(subject.periods.filter(isAfter).map(withoutUnfinished));
  const withFailures = periods.filter((period) => withoutUnfinished(period).failures.length > 0);
  const lastFailureMs = latest(withFailures, 'lastFailureMs');
  const works = after.succeeded > 0 || latest(periods, 'lastSuccessMs') > Math.max(last.endMs, lastFailureMs);
  // Expect a request to run again only if it failed since the fault began. Any other request may belong to a login, which no user
  // repeats.
  const isExpected = isOperation(subject) || lastFailureMs >= last.startMs;
  return isExpected && !works && after.failed <= MAX_UNJUDGED_FAILURES && tallyBefore(periods).succeeded > 0;
}
