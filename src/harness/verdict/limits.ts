// Finds the scenario's own thresholds that judge the failures of a subject (an operation, request or check). A threshold replaces
// the defaults only for the subjects, phases and errors that it selects.

import { attempt } from '../../runtime/attempt.ts';
import { countsFailures, selectsName } from '../result/metric-names.ts';
import type { Phase, ThresholdResult } from '../result/schema.ts';
import { isDisturbed, isOperation, type Period, type SubjectId } from '../result/parts/subjects.ts';
import { codesMeantBy } from '../scenario/code-tag.ts';
import { parseExpression, parseMetric, type Threshold } from '../scenario/thresholds.ts';
import { holds } from '../options/threshold-expression.ts';

/** A threshold that limits failures. */
export type Limit = Pick<Threshold, 'threshold' | 'selector' | 'expression'> & {
  /** Whether it is a k6 script's, and so counts only what k6 calls a failure. */
  readonly isOfScript?: true;
  /** Present if it selects a fault: the starts of the periods of that fault and of its recovery. */
  readonly periods?: readonly number[] | undefined;
};

/** Share of failures that an operation, request or check may have if no threshold selects it. */
export const DEFAULT_SHARE = 0.01;

/**
 * Returns the scenario's own thresholds on failures. A `count` threshold on `checks` is left out, because it counts passed checks
 * too.
 */
export function findLimits(
  thresholds: readonly Pick<ThresholdResult, 'metric' | 'threshold' | 'isDefault' | 'covers' | 'periods' | 'script'>[],
): Limit[] {
  return thresholds.flatMap(({ metric, threshold, isDefault, covers, periods, script }) => {
    if (isDefault === true) return [];
    if (script !== undefined) return limitsOfScript(metric, threshold);
    const selector = parseMetric(metric);
    const expression = parseExpression(threshold, selector.name);
    const isLimit = selector.name === 'checks' ? expression.aggregation.kind === 'rate' : countsFailures(selector.name);
    if (!isLimit) return [];
    if (covers === undefined) return [{ threshold, selector, expression, periods }];
    // A threshold with tags of the user's counts as one for each subject that had these tags. On operations, tags select loads.
    const isOfLoads = selector.tags.operation === undefined && selector.name !== 'checks' && selector.name !== 'requests_failed';
    return covers.map(({ load, name }) => {
      const tags = { ...selector.tags, load, ...(!isOfLoads && { [selector.name === 'checks' ? 'name' : 'operation']: name }) };
      return { threshold, selector: { name: selector.name, tags }, expression, periods };
    });
  });
}

/** A threshold of a k6 script replaces a default if it judges all requests or checks, or those of one scenario or name. */
function limitsOfScript(metric: string, threshold: string): Limit[] {
  if (!/^\s*(http_req_failed|checks)\s*(\{\s*(?:scenario|name|check)\s*:[^,]*\})?\s*$/.test(metric)) return [];
  return attempt(() => findLimits([{ metric, threshold }]))?.map((limit) => ({ ...limit, isOfScript: true })) ?? [];
}

/** Returns the limits that count failures of the subject (an operation, request or check), in any phase. */
export function limitsOn({ kind, load, name }: SubjectId, limits: readonly Limit[]): Limit[] {
  return limits.filter(({ selector: { name: metric, tags } }) => {
    if ((metric === 'checks') !== (kind === 'check') || (tags.load ?? load) !== load) return false;
    // A threshold on failed requests does not cover iterations and steps, because a flow can also fail between its requests.
    if (metric === 'requests_failed' && (kind === 'iteration' || kind === 'step')) return false;
    return selectsName(tags.operation ?? tags.name, name);
  });
}

/** Whether the limit counts only errors with a particular code or outcome. */
export function isPartial({ selector: { tags } }: Limit): boolean {
  return tags.code !== undefined || tags.outcome !== undefined;
}

/** Whether the limit names one operation, request, step or check. */
export function isNamed({ selector: { tags } }: Limit): boolean {
  return (tags.operation ?? tags.name) !== undefined;
}

/** Whether the limit holds even if everything fails, as `rate<=1` does. */
export function allowsAll({ selector, expression }: Limit): boolean {
  return expression.aggregation.kind === 'rate' && holds(selector.name === 'checks' ? 0 : 1, expression);
}

function covers({ selector: { tags } }: Limit, phase: Phase): boolean {
  return (tags.phase ?? phase) === phase;
}

function reaches({ periods }: Limit, { startMs }: Period): boolean {
  return periods?.includes(startMs) ?? true;
}

/**
 * Returns the periods without the failures that these limits already judge. A period that a limit judges entirely is left out.
 */
export function withoutJudged(periods: readonly Period[], limits: readonly Limit[]): Period[] {
  return periods.flatMap((period) => {
    const inPhase = limits.filter((limit) => covers(limit, period.phase) && reaches(limit, period));
    if (!inPhase.every(isPartial)) return [];
    const isJudged = ({ code, outcome }: Period['failures'][number]): boolean =>
      inPhase.some(
        ({ selector: { tags } }) =>
          (tags.outcome ?? outcome) === outcome && (tags.code === undefined || codesMeantBy(tags.code)(code)),
      );
    return [{ ...period, failures: period.failures.filter((failure) => !isJudged(failure)) }];
  });
}

/**
 * Returns the periods and failures that the default thresholds must judge. A scenario with failure thresholds for chosen phases
 * has said when the subject (an operation, request or check) must work. The defaults then skip the fault and recovery phases. A
 * threshold on the warm-up alone does not have that effect, and one on a fault has it only for that fault.
 * @param limits the thresholds that select the subject
 */
export function leftToDefaults(periods: readonly Period[], limits: readonly Limit[]): Period[] {
  const choosing = limits.filter((limit) => !isPartial(limit) && limit.selector.tags.phase !== 'warmup');
  const isSkipped = (period: Period): boolean => isDisturbed(period) && choosing.some((limit) => reaches(limit, period));
  return withoutJudged(periods, limits).filter((period) => !isSkipped(period));
}

/**
 * Returns the threshold that allows some failures in the baseline, if any. The warm-up and the phase `after` get the same
 * allowance.
 */
export function baselineLimit(limits: readonly Limit[]): Limit | undefined {
  const allowsSome = ({ selector, expression }: Limit): boolean =>
    expression.operator.startsWith(selector.name === 'checks' ? '>' : '<');
  return limits.find((limit) => !isPartial(limit) && covers(limit, 'baseline') && allowsSome(limit));
}

/**
 * Whether the subject is a part of an operation, such as a request or a step. Its failure then fails the whole operation, unless
 * a flow catches the error. Checks do not count, because a failed check fails no operation.
 */
export function isInsideOperation(subject: SubjectId): boolean {
  return !isOperation(subject) && subject.kind !== 'check';
}
