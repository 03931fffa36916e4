// Default thresholds for the failures of loads and for checks that a scenario does not judge itself.
// A service that refuses most requests must not pass because its few responses were quick.

import { isAboutFailures } from '../result/evidence.ts';
import type { LoadResult, ThresholdResult } from '../result/schema.ts';
import { isOperation, type Period, type Subject, tally } from '../result/subjects.ts';
import { holds, parseExpression } from '../scenario/thresholds.ts';
import { baselineLimit, DEFAULT_SHARE, findLimits, isNamed, isPartial, leftToDefaults, type Limit, limitsOn } from './limits.ts';

const FEW_FAILURES = `rate<${DEFAULT_SHARE}`;
const FEW_FAILED_CHECKS = `rate>${1 - DEFAULT_SHARE}`;
/** Applies to each load, even if the scenario allows more failures. */
export const NO_SUCCESS = 'rate<1';

export interface DefaultsInput {
  readonly loads: readonly Pick<LoadResult, 'load' | 'droppedIn'>[];
  readonly subjects: readonly Subject[];
  /** Results of the scenario's own thresholds. */
  readonly thresholds: readonly ThresholdResult[];
  /** The load that rises to saturation. Its operations fail beyond the knee, and each step is judged by itself. */
  readonly saturatedLoad: string | undefined;
  /** Whether every load ran for its full time. Otherwise one that never began has not failed. */
  readonly isWhole: boolean;
}

interface Default {
  readonly result: ThresholdResult;
  /** Whether it is reported only if it is crossed, and no other threshold on failures is. */
  readonly isQuiet: boolean;
}

/**
 * The periods that a default threshold judges. `isRest` is true if the scenario's thresholds judge some of the
 * subjects' failures.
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
  if ([...input.thresholds, ...loud].some(hasTooManyFailures)) return loud;
  const crossed = resultsOf(true).filter(({ passed }) => !passed);
  return [...loud, ...(crossed.length > 0 ? crossed : input.loads.flatMap((load) => missingSuccess(load, input)))];
}

/** Whether a threshold on failures or checks is known not to hold. */
export function hasTooManyFailures(result: ThresholdResult): boolean {
  return !result.passed && result.undecided !== true && isAboutFailures(result);
}

/** One threshold for all loads together, and a quiet one for each, so that a large load does not hide a small one. */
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

/** Returns the limits on all failures of the subject's load, in some phase or in all. */
function limitsOnLoad(subject: Subject, limits: readonly Limit[]): Limit[] {
  return limitsOn(subject, limits).filter((limit) => !isPartial(limit) && !isNamed(limit));
}

/** The phase `after` has no threshold here, because `recovery.ts` compares it with the baseline. */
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

/** Checks in phases that may fail as often as the baseline are left to the rule for single subjects. */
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
    isRest: subjects.some((subject) => limitsOn(subject, limits).some((limit) => isPartial(limit) || isNamed(limit))),
  };
}

/** Evaluates a default threshold on these periods. Returns nothing if nothing was tried. */
function judge(metric: string, threshold: string, { periods, isRest }: Unjudged, isQuiet: boolean): Default[] {
  const { succeeded, failed, tried } = tally(periods);
  if (tried === 0) return [];
  const isChecks = metric === 'checks';
  const expression = parseExpression(threshold, isChecks ? 'checks' : 'operations_failed');
  const observed = expression.aggregation.kind === 'count' ? failed : (isChecks ? succeeded : failed) / tried;
  const note = isRest && { note: 'without what other thresholds select' };
  const passed = holds(observed, expression);
  return [{ result: { metric, threshold, observed, ...note, passed, aborted: false, isDefault: true }, isQuiet }];
}

/** A success in the warm-up does not excuse a load that has none afterwards. */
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
