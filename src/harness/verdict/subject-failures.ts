// Judges each subject (an operation, request or check) separately, so that the successes of other subjects cannot hide its
// failures.

import { EXIT } from '../../runtime/exit-code.ts';
import { sum } from '../../runtime/sum.ts';
import type { ReasonOf } from '../result/parts/reasons.ts';
import { CUT_OFF, identify, isDisturbed, type Period, type Subject, tally } from '../result/parts/subjects.ts';
import { isServerFailure } from '../result/server-failures.ts';
import type { ScenarioResult } from '../result/schema.ts';
import { exceeds } from './chance.ts';
import {
  allowsAll,
  baselineLimit,
  DEFAULT_SHARE,
  isInsideOperation,
  isNamed,
  leftToDefaults,
  type Limit,
  limitsOn,
  withoutJudged,
} from './limits.ts';

/**
 * An operation, request or check that never succeeded fails the run if it failed at least this often. Fewer failures give a
 * warning.
 */
export const MIN_FAILURES = 5;

/**
 * Reports a subject (an operation, request or check) that had no success. Only a threshold that names the subject, or that allows
 * every failure, switches this rule off. Failures during faults and their recovery give only a warning.
 */
export function neverSucceeded(
  subject: Subject,
  limits: readonly Limit[],
  scenario: Catching,
): ReasonOf<'never-succeeded'> | undefined {
  // Skip connections. A lost connection is counted only as a failure, however long it worked, so it would seem never to have
  // succeeded.
  if (subject.kind === 'connection') return undefined;
  const later = subject.periods.filter(({ phase }) => phase !== 'warmup');
  // Ignore successes in the warm-up if the load continued afterwards. They do not excuse failing every time later on.
  const periods = later.length > 0 && tally(subject.periods).succeeded > 0 ? later : subject.periods;
  const { succeeded, tried } = tally(periods);
  const excusing = limitsOn(subject, limits).filter((limit) => isNamed(limit) || allowsAll(limit));
  const unexcused = withoutJudged(periods, excusing);
  if (succeeded > 0 || tally(unexcused).failed === 0) return undefined;
  const undisturbed = unexcused.filter((period) => !isDisturbed(period));
  const isCaught = isInsideOperation(subject) && periods.every(({ uncaught }) => uncaught === undefined);
  const counted = isCatchNoExcuse(
    subject,
    undisturbed.flatMap(({ failures }) => failures),
    scenario,
  )
    ? tally(undisturbed).failed
    : countUncaught(subject, undisturbed);
  // A script's check has judged the status, and may expect just that one.
  if (isCaught && scenario.script !== undefined) return undefined;
  return {
    kind: 'never-succeeded',
    exitCode: counted >= MIN_FAILURES ? EXIT.thresholds : EXIT.passed,
    subject: identify(subject),
    failed: tried,
    tried,
    ...(isCaught && { isCaught }),
  };
}

/**
 * Reports a subject (an operation, request or check) that failed significantly more often than the default allows. Only failures
 * that no threshold of the scenario judges are counted.
 * @param operations the operations of the subject's load
 */
export function tooManyFailures(
  subject: Subject,
  limits: readonly Limit[],
  operations: readonly Subject[],
): ReasonOf<'too-many-failures'> | undefined {
  // Thresholds on the enclosing operation apply to its requests too. The exception is a load with a mix of operations, because
  // the counts do not say which operation made a request.
  const owners = isInsideOperation(subject)
    ? operations.filter(({ kind }) => kind === 'iteration' || operations.length === 1)
    : [];
  const own = [subject, ...owners].flatMap((each) => limitsOn(each, limits));
  const isOnlyByK6 = subject.kind === 'request' && own.length > 0 && own.every((limit) => limit.isOfScript && !allowsAll(limit));
  const periods = isOnlyByK6 ? subject.periods.map(unseenByK6) : leftToDefaults(subject.periods, own).map(withoutUnfinished);
  const allowed = allowedShare(baselineLimit(own));
  const counts = { failed: countUncaught(subject, periods), tried: tally(periods).tried };
  if (!exceeds(counts, allowed)) return undefined;
  return { kind: 'too-many-failures', exitCode: EXIT.thresholds, subject: identify(subject), ...counts, allowed };
}

/**
 * Removes the failures of operations that were still in flight when the load ended, because those operations might have
 * succeeded.
 */
export function withoutUnfinished(period: Period): Period {
  return { ...period, failures: period.failures.filter(({ code }) => code !== CUT_OFF) };
}

/** The failures that follow a successful status, so that `http_req_failed` does not count them. */
const AFTER_STATUS = /^(?:GRAPHQL_ERROR|JSON_RPC_ERROR|STREAM_ERROR|TRUNCATED_STREAM|UNEXPECTED_REDIRECT|WS_CLOSED)$/;

function unseenByK6(period: Period): Period {
  return { ...period, failures: period.failures.filter(({ code }) => AFTER_STATUS.test(code)) };
}

type Catching = Pick<ScenarioResult, 'subjects' | 'script'>;

/**
 * Whether a request that keeps failing fails the run although a flow catches its errors. A flow may expect a refusal or a timeout
 * of one request, but not a broken server, and not that none of its requests works.
 */
export function isCatchNoExcuse(
  { kind, load }: Subject,
  failures: Period['failures'],
  { subjects = [], script }: Catching,
): boolean {
  if (kind !== 'request' || script !== undefined) return false;
  if (failures.some(({ code }) => isServerFailure(code))) return true;
  return subjects.every((other) => other.load !== load || other.kind !== 'request' || tally(other.periods).succeeded === 0);
}

/** Counts the failures, but not those of requests and steps whose errors a flow caught. */
function countUncaught({ kind }: Subject, periods: readonly Period[]): number {
  if (kind !== 'request' && kind !== 'step') return tally(periods).failed;
  return sum(periods, (period) => Math.min(tally([period]).failed, period.uncaught ?? 0));
}

/** Returns the share of failures that a threshold on the baseline allows, or else the default. */
export function allowedShare(ofBaseline: Limit | undefined): number {
  if (ofBaseline?.expression.aggregation.kind !== 'rate') return DEFAULT_SHARE;
  const { limit } = ofBaseline.expression;
  return Math.max(DEFAULT_SHARE, ofBaseline.selector.name === 'checks' ? 1 - limit : limit);
}
