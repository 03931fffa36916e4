// Names the consistency model that a system promised, and the strongest one that held.

import { type Consistency, SESSION_GUARANTEES } from '../history/promises.ts';
import type { CheckResult } from '../result/schema.ts';
import { type CheckedFile, checkFile, countsOf } from './check-file.ts';
import type { CheckerResult } from './checkers/checker.ts';
import { hasMissingWrites } from './missing-writes.ts';
import type { Limits } from './own-checks.ts';

const STRICT = 'strict-serializable';
const SESSIONS: ReadonlySet<string> = new Set(SESSION_GUARANTEES);
/** Consistency models that imply all session guarantees. */
const ORDERED: ReadonlySet<string> = new Set([STRICT, 'strong-session-serializable']);
/**
 * Time limit for checking the weaker models of a history that is not linearizable. It can be short, because this second check
 * only adds detail to the verdict.
 */
export const SECOND_LOOK_MS = 10_000;

/**
 * Returns the promised consistency model and the strongest that held. Returns nothing if linearizability held, because
 * the verdict says that.
 */
export async function promiseOf(checked: CheckedFile, limits: Limits): Promise<Pick<CheckResult, 'promised' | 'strongest'>> {
  const { model, consistency, results } = checked;
  const isTransactions = model === 'list-append' || model === 'rw-register';
  const wordFor = (promise: string) => (promise === STRICT && !isTransactions ? 'linearizable' : promise);
  const isViolated = results[0]?.verdict === 'violated';
  if (wordFor(consistency) === 'linearizable' && !isViolated) return {};
  const satisfies = satisfiesIn(results) ?? (isViolated ? await weakerThatHold(checked, limits) : undefined);
  if (satisfies === undefined) return consistency === STRICT ? {} : { promised: consistency };
  const strongest = strongestOf(satisfies, consistency);
  // Report 'none' only for a violation. An unknown verdict does not show that no model held.
  return {
    promised: wordFor(consistency),
    ...((strongest !== undefined || isViolated) && { strongest: wordFor(strongest ?? 'none') }),
  };
}

function satisfiesIn(results: readonly CheckerResult[]): readonly string[] | undefined {
  const [first, ...others] = results;
  // No model allows the final read to lack a write, even if the first checker finds the operations that remain in a valid order.
  if (others.some((result) => result.verdict === 'violated' && hasMissingWrites(countsOf(result)))) return [];
  return first !== undefined && 'satisfies' in first ? first.satisfies : undefined;
}

/**
 * Checks the history again, to find the weaker consistency models that hold. The linearizability checker does not report them.
 */
async function weakerThatHold({ path, model, consistency: promised }: CheckedFile, { timeLimitMs, clock }: Limits) {
  if (promised !== STRICT || !['register', 'register-map', 'append'].includes(model)) return undefined;
  const options = { consistency: 'serializable', clock, timeLimitMs: Math.min(timeLimitMs, SECOND_LOOK_MS) } as const;
  // The second checker may refuse values that the first one accepted.
  const again = await checkFile(path, options).catch(() => undefined);
  return satisfiesIn(again?.results ?? [])?.filter((each) => each !== STRICT);
}

/**
 * Returns the strongest model that held. Isolation levels and session guarantees cannot be ranked against each other, so one of
 * the same sort as `promised` is preferred.
 * @param satisfies the models that held, strongest first
 */
function strongestOf(satisfies: readonly string[], promised: Consistency): string | undefined {
  return satisfies.find((each) => ORDERED.has(each) || SESSIONS.has(each) === SESSIONS.has(promised)) ?? satisfies[0];
}
