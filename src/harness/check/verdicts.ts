// Combines the results of checks. Every run needs this, so it imports no checker.

import { sum } from '../../runtime/sum.ts';
import { isAboutNodes, LOST_OR_STALE } from '../result/evidence.ts';
import type { CheckedOperations, CheckResult, ScenarioResult } from '../result/schema.ts';

/**
 * Minimum share of successful operations. With a smaller share, a history shows how a system fails, not whether it is correct.
 */
export const MIN_SUCCESSES = 0.1;

/** Returns the worst verdict. Undefined without any result. */
export function worstOf(results: readonly Pick<CheckResult, 'verdict'>[]): CheckResult['verdict'] | undefined {
  return (['violated', 'unknown', 'valid'] as const).find((verdict) => results.some((result) => result.verdict === verdict));
}

/**
 * Returns how many acknowledged operations are proven to be lost. Undefined if no check could find out, or if none is proven and
 * some may be lost: a count of 0 would pass a threshold.
 */
export function operationsLost(checks: readonly CheckResult[]): number | undefined {
  const told = checks.flatMap(({ verdict, counts }) => (verdict === 'unknown' ? [] : (counts['lost'] ?? [])));
  const lost = sum(told);
  if (lost > 0) return lost;
  const mayHaveLost = checks.some(({ verdict, counts }) => verdict === 'violated' && (counts[LOST_OR_STALE] ?? 0) > 0);
  return told.length === 0 || mayHaveLost ? undefined : 0;
}

/** Returns the verdict on the results that clients got. It is `unknown` if too few operations succeeded. */
export function answersVerdict(
  checks: readonly CheckResult[],
  checked: CheckedOperations,
): ScenarioResult['verdicts']['correct'] {
  const own = checks.filter((check) => !isAboutNodes(check));
  const verdict = worstOf(own);
  // The rules of `verify` judge the state of the system, and need no checked operations.
  const isHardlyAny =
    own.some(({ hook }) => hook === undefined) && checked.succeeded < Math.max(1, checked.operations * MIN_SUCCESSES);
  return verdict === 'valid' && isHardlyAny ? 'unknown' : (verdict ?? 'unchecked');
}

/** Verdict on the events that the nodes reported. Undefined if there were none. */
export function nodesVerdict(checks: readonly CheckResult[]): ScenarioResult['verdicts']['nodes'] {
  return worstOf(checks.filter(isAboutNodes));
}
