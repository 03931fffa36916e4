// Finds a subject (an operation, request or check) that fails or hangs in the phase `after`, although it worked before the
// faults.

import { EXIT } from '../../runtime/exit-code.ts';
import type { ReasonOf } from '../result/parts/reasons.ts';
import type { FaultWindow } from '../result/schema.ts';
import { identify, type Subject, type Tally, tally } from '../result/parts/subjects.ts';
import { canBeJudged, type Faulted, isWorse, lastToEnd, latest, tallyBefore, type Watched } from './recovery-evidence.ts';
import { withoutUnfinished } from './subject-failures.ts';

type NotRecovered = ReasonOf<'not-recovered'>;

/** Minimum time without a response before an operation counts as hanging. */
export const MIN_WAIT_MS = 1_000;

/** Returns a reason for the first `after` phase in which the subject (an operation, request or check) did not work. */
export function firstFailure(scenario: Faulted, watched: Watched): NotRecovered | undefined {
  for (const { phase, startMs, endMs } of scenario.phases) {
    const failure = phase === 'after' && canBeJudged(scenario, endMs) ? failureIn(scenario, watched, startMs, endMs) : undefined;
    if (failure !== undefined) return failure;
  }
  return undefined;
}

/** Judges one `after` phase. A scenario with several faults may have several such phases. */
function failureIn({ faults, loads }: Faulted, watched: Watched, startMs: number, endMs: number): NotRecovered | undefined {
  const { subject, operations } = watched;
  const soFar = watched.periods.filter((period) => period.startMs < endMs);
  const before = tallyBefore(soFar.filter((period) => period.startMs < startMs));
  if (before.succeeded === 0) return undefined;
  const ended = faults.filter((fault) => fault.endMs <= startMs);
  const [lastSuccessMs, lastFailureMs] = [latest(soFar, 'lastSuccessMs'), latest(soFar, 'lastFailureMs')];
  const loadEndMs = loads.find(({ load }) => load === subject.load)?.endMs ?? endMs;
  const waitedMs = Math.min(lastFailureMs, loadEndMs, endMs) - startMs;
  const hangs = lastSuccessMs < lastToEnd(ended).endMs && waitedMs >= patienceMs(subject);
  const inside = soFar.filter((period) => period.startMs >= startMs);
  const after = tally(hangs ? inside : inside.map(withoutUnfinished));
  const found = { exitCode: EXIT.thresholds, subject: identify(subject), fault: faults.indexOf(blame(ended, lastSuccessMs)) };
  if (isWorse(before, after)) {
    const workedAgain = worksAgain(after, startMs, lastFailureMs, lastSuccessMs);
    return {
      kind: 'not-recovered',
      ...found,
      failed: after.failed,
      tried: after.tried,
      ...(workedAgain && { workedAgainMs: lastFailureMs }),
    };
  }
  const isLoadBlocked = operations.every(({ periods }) => periods.every((period) => period.startMs !== startMs));
  if (!hangs || !isLoadBlocked) return undefined;
  const waiting = soFar.filter((period) => (period.lastFailureMs ?? 0) > startMs);
  const { failed, tried } = tally(waiting);
  // A hang counts as a failure only if the operation began after the last fault. Even a healthy system may never respond to a
  // request that was lost during the fault.
  const isProven = waiting.some((period) => period.startMs >= lastToEnd(ended).endMs);
  return { kind: 'still-waiting', ...found, failed, tried, exitCode: isProven ? EXIT.thresholds : EXIT.invalid };
}

/**
 * Whether the failures have probably stopped: successes continued after the last failure for over ten times the mean gap between
 * failures.
 */
function worksAgain({ failed }: Tally, startMs: number, lastFailureMs: number, lastSuccessMs: number): boolean {
  const meanGapMs = (lastFailureMs - startMs) / failed;
  return lastSuccessMs - lastFailureMs > 10 * meanGapMs;
}

/** Returns how long an operation may go without a response before it counts as hanging. */
export function patienceMs({ longestMs }: Subject): number {
  return Math.max(MIN_WAIT_MS, 2 * longestMs);
}

/** Chooses the fault to blame: the first fault after whose end nothing succeeded, or else the fault that ended last. */
function blame(ended: readonly FaultWindow[], lastSuccessMs: number): FaultWindow {
  return ended.toSorted((a, b) => a.endMs - b.endMs).find(({ endMs }) => endMs > lastSuccessMs) ?? lastToEnd(ended);
}
