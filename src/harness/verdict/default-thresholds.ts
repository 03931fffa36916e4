// Default thresholds on failed operations and failed checks. They apply where the scenario has no threshold of its own. A service
// that refuses most requests must not pass because its few responses were quick.

import { isAboutFailures } from '../result/evidence.ts';
import type { LoadResult, ThresholdResult } from '../result/schema.ts';
import { isOperation, type Period, type Subject, tally } from '../result/parts/subjects.ts';
import { parseExpression } from '../scenario/thresholds.ts';
import { holds } from '../options/threshold-expression.ts';
import { baselineLimit, DEFAULT_SHARE, findLimits, isNamed, isPartial, leftToDefaults, type Limit, limitsOn } from './limits.ts';

const FEW_FAILURES = `rate<${DEFAULT_SHARE}`;
const FEW_FAILED_CHECKS = `rate>${1 - DEFAULT_SHARE}`;
/** The default threshold that requires at least one success. It applies to each load, even if the scenario allows failures. */
export const NO_SUCCESS = 'rate<1';

type Listed = Pick<ThresholdResult, 'metric' | 'threshold'> & Partial<Pick<ThresholdResult, 'passed' | 'isDefault'>>;

/** Leaves out `NO_SUCCESS` beside another threshold on failed operations, unless it broke. Reports list and count the rest. */
export function omitImplied<Each extends Listed>(all: readonly Each[]): Each[] {
  const given = all.filter(({ metric, isDefault }) => metric === 'operations_failed' && isDefault !== true);
  const hasOther = given.some(({ threshold }) => threshold !== NO_SUCCESS);
  return all.filter((each) => !(hasOther && given.includes(each) && each.threshold === NO_SUCCESS && each.passed !== false));
}

export interface DefaultsInput {
  readonly loads: readonly Pick<LoadResult, 'load' | 'droppedIn'>[];
  readonly subjects: readonly Subject[];
  /** Results of the scenario's own thresholds. */
  readonly thresholds: readonly ThresholdResult[];
  /**
   * Name of the load that rises until the system is saturated. It is exempt from the defaults: its operations are expected to
   * fail at high rates, and each step of the rate is judged separately.
   */
  readonly saturatedLoad: string | undefined;
  /** Whether every load ran for its full time. If not, a load that never began does not count as failed. */
  readonly isWhole: boolean;
}

interface Default {
  readonly result: ThresholdResult;
  /**
   * Whether the threshold is hidden by default. A hidden threshold is reported only if it is missed, and no other threshold on
   * failures is missed.
   */
  readonly isQuiet: boolean;
}

/**
 * The periods that a default threshold judges. `isRest` is true if the scenario's own thresholds judge some of the failures, so
 * that the default judges only the rest.
 */
interface Unjudged {
  readonly periods: readonly Period[];
  readonly isRest: boolean;
}

/** Returns the results of the default thresholds that are to be reported. */
export function defaultThresholds(input: DefaultsInput): ThresholdResult[] {
  const limits = findLimits(input.thresholds);
  const defaults = [...failureDefaults(input, limits), ...checkDefaults(input, limits)];
  const resultsOf = (isQuiet: boolean): ThresholdResult[] =>
    defaults.flatMap((each) => (each.isQuiet === isQuiet ? [each.result] : []));
  const loud = resultsOf(false);
  if ([...input.thresholds, ...loud].some(isBrokenByFailures)) return loud;
  const crossed = resultsOf(true).filter(({ passed }) => !passed);
  return [...loud, ...(crossed.length > 0 ? crossed : input.loads.flatMap((load) => missingSuccess(load, input)))];
}

/** Whether a threshold on failures or checks is known not to hold. */
export function isBrokenByFailures(result: ThresholdResult): boolean {
  return !result.passed && result.undecided !== true && isAboutFailures(result);
}

/**
 * Returns the default thresholds on failed operations. One threshold covers all loads together. Each load also gets a hidden
 * threshold, so that the successes of a large load do not mask the failures of a small load.
 */
function failureDefaults({ loads, subjects, saturatedLoad }: DefaultsInput, limits: readonly Limit[]): Default[] {
  const operations = subjects.filter((subject) => isOperation(subject) && subject.load !== saturatedLoad);
  const isTogether = saturatedLoad === undefined && operations.every((each) => limitsOnLoad(each, limits).length === 0);
  const ofLoads = loads.flatMap(({ load }) => {
    const own = operations.filter((subject) => subject.load === load);
    const chosen = own.flatMap((subject) => limitsOnLoad(subject, limits));
    const rest = unjudged(own, limits);
    return chosen.length === 0
      ? judge(`operations_failed{load:${load}}`, FEW_FAILURES, rest, isTogether)
      : phaseDefaults(load, rest, baselineLimit(chosen));
  });
  return [...(isTogether ? judge('operations_failed', FEW_FAILURES, unjudged(operations, limits), false) : []), ...ofLoads];
}

/**
 * Returns the scenario's thresholds that count all failures of the load to which an operation (`subject`) belongs, in one phase
 * or in all phases.
 */
function limitsOnLoad(subject: Subject, limits: readonly Limit[]): Limit[] {
  return limitsOn(subject, limits).filter((limit) => !isPartial(limit) && !isNamed(limit));
}

/**
 * Returns a load's default failure thresholds for each phase. The phase `after` gets no threshold, because `recovery.ts` compares
 * that phase with the baseline.
 */
function phaseDefaults(load: string, { periods, isRest }: Unjudged, ofBaseline: Limit | undefined): Default[] {
  return (['warmup', 'baseline', 'fault', 'recovery'] as const).flatMap((phase) =>
    judge(
      `operations_failed{load:${load},phase:${phase}}`,
      ofBaseline?.threshold ?? FEW_FAILURES,
      { periods: periods.filter((period) => period.phase === phase), isRest },
      phase !== 'baseline',
    ),
  );
}

/**
 * Returns the default threshold on checks. It skips checks for which the scenario allows failures in the baseline, because
 * `subject-failures.ts` judges those checks.
 */
function checkDefaults({ subjects }: DefaultsInput, limits: readonly Limit[]): Default[] {
  const checks = subjects.filter(({ kind }) => kind === 'check');
  const strict = checks.filter((check) => baselineLimit(limitsOn(check, limits)) === undefined);
  const { periods } = unjudged(strict, limits);
  const isRest = tally(periods).tried < tally(checks.flatMap((check) => check.periods)).tried;
  return judge('checks', FEW_FAILED_CHECKS, { periods, isRest }, false);
}

function unjudged(subjects: readonly Subject[], limits: readonly Limit[]): Unjudged {
  return {
    periods: subjects.flatMap((subject) => leftToDefaults(subject.periods, limitsOn(subject, limits))),
    isRest: subjects.some((subject) =>
      limitsOn(subject, limits).some((limit) => isPartial(limit) || isNamed(limit) || limit.periods !== undefined),
    ),
  };
}

/** Evaluates a default threshold on these periods. Returns nothing if nothing was tried. */
function judge(metric: string, threshold: string, { periods, isRest }: Unjudged, isQuiet: boolean): Default[] {
  const { succeeded, failed, tried } = tally(periods);
  if (tried === 0) return [];
  const isChecks = metric === 'checks';
  const expression = parseExpression(threshold, isChecks ? 'checks' : 'operations_failed');
  const observed = expression.aggregation.kind === 'count' ? failed : (isChecks ? succeeded : failed) / tried;
  const note = isRest && { note: 'excluding requests that have their own threshold' };
  const passed = holds(observed, expression);
  return [{ result: { metric, threshold, observed, ...note, passed, aborted: false, isDefault: true }, isQuiet }];
}

/**
 * Returns a failed threshold if the load had no success. Successes in the warm-up do not count if the load continued after the
 * warm-up.
 */
function missingSuccess(
  { load, droppedIn = [] }: DefaultsInput['loads'][number],
  { subjects, isWhole }: DefaultsInput,
): ThresholdResult[] {
  const all = subjects.filter((subject) => isOperation(subject) && subject.load === load).flatMap(({ periods }) => periods);
  const later = all.filter(({ phase }) => phase !== 'warmup');
  const wentOn = later.length > 0 || droppedIn.some((phase) => phase !== 'warmup');
  const { succeeded, tried } = tally(wentOn ? later : all);
  if (succeeded > 0 || (tried === 0 && !isWhole)) return [];
  const observed = tried > 0 && { observed: 1 };
  return [
    {
      metric: `operations_failed{load:${load}}`,
      threshold: NO_SUCCESS,
      ...observed,
      passed: false,
      aborted: false,
      isDefault: true,
    },
  ];
}
