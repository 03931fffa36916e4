// The statistics that a scenario's thresholds name, such as a p(99). The gate compares them between the commits, and does not
// apply their limits, which were written for another machine and a whole run.

import { aggregate } from '../../../../load/statistics/distributions/aggregate.ts';
import { isOnDistribution } from '../../../../load/statistics/thresholds/threshold-samples.ts';
import { allThresholds, type AnyThreshold } from '../../../../load/statistics/thresholds/threshold-verdicts.ts';
import { isTime } from '../../../../result/metric-names.ts';
import type { Question } from '../../../../result/parts/questions.ts';
import type { Aggregation } from '../../../../options/threshold-expression.ts';
import type { ValidScenario } from '../../../../scenario/valid-scenario.ts';
import { type Figure, MEDIAN, type SideRound, TAIL } from './figure.ts';
import { isLeftToComparison } from '../turn-plan.ts';
import { makeId } from '../../../lists/listed-ids.ts';

/** Samples that must lie beyond a percentile in one pair. With fewer, most pairs would miss a slow tail of that size. */
const SAMPLES_BEYOND = 3;

/** Shorter times, such as the wait for an open connection, are the generator's own. */
const MIN_TIME_MS = 0.1;

/** Returns a figure for each statistic that a threshold names. Without a round, they have no values. */
export function thresholdFigures(scenario: ValidScenario, hasTurns: boolean, round?: SideRound): Figure[] {
  const compared = allThresholds(scenario).filter((each) => isOnDistribution(each) && !findObstacle(each, hasTurns));
  return [...new Map(compared.map((each) => [nameStatistic(each), each]))].map(([name, threshold]): Figure => {
    const { aggregation, operator } = threshold.expression;
    const isTail = aggregation.kind === 'max' || (aggregation.kind === 'percentile' && aggregation.percentile > 50);
    const unit = isOnTime(threshold) ? { floor: MIN_TIME_MS } : { unit: 'per operation' as const };
    return {
      name,
      label: { part: threshold.metric, figure: nameAggregation(aggregation), isTotal: true },
      about: { topic: 'threshold', name },
      rule: { ...(isTail ? TAIL : MEDIAN), ...unit, measure: 'time', better: operator.startsWith('<') ? 'lower' : 'higher' },
      ...('series' in threshold && scenario.script?.isAlone === true && { mayBeEmpty: true }),
      ...measure(threshold, hasTurns, round),
    };
  });
}

/** Returns the thresholds on times and rates that the gate neither applies nor compares. */
export function listUncompared(scenario: ValidScenario, hasTurns: boolean): Question[] {
  return allThresholds(scenario).flatMap((threshold): Question[] => {
    const reason = isLeftToComparison(threshold) || isOnDistribution(threshold) ? findObstacle(threshold, hasTurns) : undefined;
    const name = makeId(scenario.name, threshold.metric, threshold.threshold);
    return reason === undefined ? [] : [{ topic: 'threshold', name, answer: 'outside the scope', reason }];
  });
}

function findObstacle(threshold: AnyThreshold, hasTurns: boolean): string | undefined {
  if (!isOnDistribution(threshold)) return 'only `run` judges it';
  const { operator, limit } = threshold.expression;
  const isLowerLimit = operator.startsWith('>') && limit > 0 && !isOnTime(threshold);
  if (!operator.startsWith('<') && !isLowerLimit) return 'it sets no limit that a slowdown could cross';
  const isOutsideTurns =
    'series' in threshold
      ? threshold.series.tags.some(([tag, value]) => tag === 'group' && /^::(setup|teardown)(::|$)/.test(value))
      : (threshold.selector.tags.phase ?? 'baseline') !== 'baseline';
  return hasTurns && isOutsideTurns ? 'it is about a part of the run that only --restart repeats' : undefined;
}

function isOnTime(threshold: AnyThreshold): boolean {
  return 'series' in threshold ? threshold.series.contains === 'time' : isTime(threshold.selector.name);
}

function nameStatistic({ metric, expression: { aggregation } }: AnyThreshold): string {
  return `${metric} ${nameAggregation(aggregation)}`;
}

function nameAggregation(aggregation: Aggregation): string {
  return aggregation.kind === 'percentile' ? `p(${aggregation.percentile})` : aggregation.kind;
}

/** A whole run has the value that `run` would judge. A turn is too short for that, so its samples are pooled. */
function measure(threshold: AnyThreshold, hasTurns: boolean, round: SideRound | undefined): Pick<Figure, 'value' | 'samples'> {
  if (!hasTurns) {
    const own = round?.result.thresholds.find(
      (each) => each.metric === threshold.metric && each.threshold === threshold.threshold,
    );
    return { value: own?.observed };
  }
  const { aggregation } = threshold.expression;
  const [samples, needed] = [round?.selectSamples?.(threshold), countNeeded(aggregation)];
  if (samples === undefined) return { value: undefined, samples: { count: 0, needed } };
  return {
    value: aggregate(samples.values, aggregation, samples.per)?.observed,
    samples: { count: samples.values.count, needed, pooling: { aggregation, minCount: needed, read: () => samples } },
  };
}

function countNeeded(aggregation: Aggregation): number {
  const beyond = aggregation.kind === 'percentile' ? Math.min(aggregation.percentile, 100 - aggregation.percentile) : 0;
  return beyond === 0 || beyond === 50 ? 1 : Math.round((100 * SAMPLES_BEYOND) / beyond);
}
