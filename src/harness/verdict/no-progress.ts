// Finds an operation that the system keeps refusing or aborting. A refusal is no error, so the rules on failures would pass a
// lock that is never granted again, or a database that aborts every write.

import { EXIT } from '../../runtime/exit-code.ts';
import { sum } from '../../runtime/sum.ts';
import type { ReasonOf } from '../result/parts/reasons.ts';
import { identify, isDisturbed, type Period, type Subject } from '../result/parts/subjects.ts';
import { allowsAll, isNamed, isPartial, type Limit, limitsOn } from './limits.ts';
import { canBeJudged, type Faulted } from './recovery-evidence.ts';

/** Fewer refusals in a row say nothing. */
const MIN_IN_A_ROW = 20;
/** Refusals come in bursts, as during a conflict, so they must also last this much longer than a sound system may need. */
const MIN_STUCK_MS = 1_000;
/** Highest probability that the operation's usual share of refusals explains the refusals in a row. */
const MAX_CHANCE = 1e-6;
/**
 * Refusals that a sound system may give for ever. The condition of a user's own workload may be that something is sold out. Every
 * holder of a lock may stall until its token is stale. A compare-and-set may keep expecting an old value, and its checker finds
 * a mismatch that is wrong.
 */
const UNJUDGED: ReadonlySet<string> = new Set(['condition-not-met', 'stale-token', 'cas-mismatch']);

/** Returns a reason for the first baseline or `after` phase that ends with nothing but refusals of the operation. */
export function noProgress(scenario: Faulted, subject: Subject, limits: readonly Limit[]): ReasonOf<'no-progress'> | undefined {
  const own = limitsOn(subject, limits).filter((limit) => !isPartial(limit));
  const reasons = subject.periods.flatMap((period, at) => {
    const { phase, startMs } = period;
    if (phase === 'warmup' || isDisturbed(period) || own.some((limit) => excuses(limit, period))) return [];
    const endMs = scenario.phases.find((each) => each.phase === phase && each.startMs === startMs)?.endMs ?? Infinity;
    const exitCode = canBeJudged(scenario, endMs) ? judgePeriod(subject, period) : undefined;
    return exitCode === undefined ? [] : [{ kind: 'no-progress', exitCode, subject: identify(subject), period: at } as const];
  });
  // A warning matters only if nothing later shows whether the operation works.
  return (
    reasons.find(({ exitCode }) => exitCode !== EXIT.passed) ??
    reasons.find(({ period }) => period === subject.periods.length - 1)
  );
}

/** The same thresholds excuse refusals that excuse an operation which never succeeds, or does not recover. */
function excuses(limit: Limit, { phase }: Period): boolean {
  const chosen = limit.selector.tags.phase;
  return (chosen ?? phase) === phase && (chosen === 'after' || isNamed(limit) || allowsAll(limit));
}

/** Returns the exit code for the refusals at the end of the period. Undefined if they are not unusual. */
function judgePeriod({ periods, refusesForMs = 0 }: Subject, period: Period): number | undefined {
  const { refused, succeeded } = period;
  if (refused === undefined || refused.inARow < MIN_IN_A_ROW || UNJUDGED.has(refused.code)) return undefined;
  const usual = periods.filter((each) => !isDisturbed(each));
  const granted = sum(usual, (each) => each.succeeded - (each.refused?.count ?? 0));
  if (granted === 0 && refusesForMs === 0) return EXIT.thresholds;
  const share = (granted + 1) / (sum(usual, (each) => each.succeeded) - countStreak(usual, period) + 2);
  if (granted > 0 && (1 - share) ** refused.inARow > MAX_CHANCE) return undefined;
  if (refused.forMs >= refusesForMs + MIN_STUCK_MS) return EXIT.thresholds;
  return refused.inARow === succeeded || refused.forMs >= MIN_STUCK_MS ? EXIT.passed : undefined;
}

/** Counts the refusals in a row at the end of `last`, with those of earlier periods in which the same streak began. */
function countStreak(periods: readonly Period[], last: Period): number {
  const upToLast = periods.slice(0, periods.indexOf(last) + 1);
  const begin = upToLast.findLastIndex(({ refused, succeeded }) => (refused?.inARow ?? 0) < succeeded);
  return sum(upToLast.slice(Math.max(0, begin)), ({ refused }) => refused?.inARow ?? 0);
}
