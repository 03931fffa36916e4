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
import type { ValidScenario } from '../scenario/valid-scenario.ts';
import { MIN_WAIT_MS } from './not-recovered.ts';

/**
 * With more failures than this after the last fault, there is enough evidence to judge recovery, so it is not reported as
 * unknown.
 */
const MAX_UNJUDGED_FAILURES = 10;

/**
 * Reports the subjects (operations, requests and checks) that worked before the last fault, and were not seen to work after that
 * fault. Normally this is a warning. The run becomes invalid if a subject was still failing when the load ended, and no threshold
 * on the phase `recovery` allows those failures. It is also undecided if the scenario planned to see a recovery that it missed.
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
  const report = (some: readonly Watched[], verdict: { exitCode: number; wasHardlyTried?: true }): Reason[] => {
    const subjects = withoutConsequences(some).map(({ subject }) => identify(subject));
    return subjects.length === 0 ? [] : [{ kind: 'recovery-unknown', ...verdict, subjects, fault: faults.indexOf(last) }];
  };
  if (failing.length > 0) return report(failing, { exitCode: EXIT.invalid });
  const missed = unknown.filter((each) => plansRecovery(scenario, each, last) && wasLastSeenBroken(each, last));
  return missed.length > 0 && canBeJudged(scenario, Infinity)
    ? report(missed, { exitCode: EXIT.invalid, wasHardlyTried: true })
    : report(unknown, { exitCode: EXIT.passed });
}

/** Whether the subject's load outlasts the faults and their recovery as the scenario plans them. A restart may take longer. */
function plansRecovery({ configuration, loads }: Faulted, { subject }: Watched, last: FaultWindow): boolean {
  const { faults = [], nemesis, recoveryMs = Infinity } = configuration as Partial<ValidScenario>;
  const plannedEnds = nemesis === undefined ? faults.map(({ atMs, durationMs }) => atMs + durationMs) : [last.endMs];
  const { endMs = 0, ranUntilMs = endMs } = loads.find(({ load }) => load === subject.load) ?? {};
  return Math.min(endMs, ranUntilMs) >= Math.max(last.startMs, ...plannedEnds) + recoveryMs + MIN_WAIT_MS;
}

/**
 * Whether the subject failed in or after the fault, and nothing suggests that it works again. A rare request that was not sent
 * again does not count while the rest of its load works.
 */
function wasLastSeenBroken({ periods, operations }: Watched, last: FaultWindow): boolean {
  const failed = periods.map(withoutUnfinished).filter(({ failures }) => failures.length > 0);
  if (latest(failed, 'lastFailureMs') < last.startMs || latest(periods, 'lastSuccessMs') > last.endMs) return false;
  const wasFlawless = tallyBefore(periods.filter(({ startMs }) => startMs < last.startMs)).failed === 0;
  const failedAfter = failed.some(({ phase, startMs }) => phase === 'after' && startMs >= last.endMs);
  return (wasFlawless && failedAfter) || operations.every((each) => latest(each.periods, 'lastSuccessMs') <= last.endMs);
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
