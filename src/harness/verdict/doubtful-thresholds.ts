// Finds thresholds that probably do not judge what their author meant.

import { EXIT } from '../../runtime/exit-code.ts';
import type { Reason } from '../result/parts/reasons.ts';
import type { ScenarioResult } from '../result/schema.ts';
import { type MetricSelector, parseExpression, parseMetric, percentileWarning } from '../scenario/thresholds.ts';

interface Written extends MetricSelector {
  /** Index into the scenario's thresholds. */
  readonly at: number;
  /** The metric as it was written, without its tags. */
  readonly writtenName: string;
  readonly threshold: string;
}

export function doubtfulThresholds(scenario: Pick<ScenarioResult, 'thresholds' | 'subjects' | 'ownMetrics'>): Reason[] {
  // Without counted subjects, the recorded thresholds alone decide.
  if (scenario.subjects === undefined) return [];
  const written = scenario.thresholds.flatMap(({ metric, threshold, isDefault, script }, at): Written[] =>
    isDefault === true || script !== undefined
      ? []
      : [{ at, writtenName: metric.replace(/\{.*/s, '').trim(), threshold, ...parseMetric(metric) }],
  );
  const low = written.filter(({ name, threshold }) => percentileWarning(parseExpression(threshold, name)) !== undefined);
  return [
    ...ambiguous(written, scenario.ownMetrics ?? []),
    // Almost any system keeps a limit on its fastest requests, so only a miss decides such a threshold.
    ...low.map(({ at }): Reason => {
      const exitCode = scenario.thresholds[at]?.passed === true ? EXIT.invalid : EXIT.passed;
      return { kind: 'low-percentile', exitCode, threshold: at };
    }),
    ...scenario.thresholds.flatMap(({ withWarmUp }, threshold): Reason[] =>
      withWarmUp === undefined ? [] : [{ kind: 'held-without-warm-up', exitCode: EXIT.passed, threshold }],
    ),
  ];
}

/**
 * Finds a threshold such as `errors: ['rate<0.1']` that selects a built-in metric, although a flow has a custom metric of that
 * name. The threshold is not reported if another threshold selects the custom metric, or if one of its tags fits only the
 * built-in metric.
 */
function ambiguous(written: readonly Written[], ownMetrics: NonNullable<ScenarioResult['ownMetrics']>): Reason[] {
  return ownMetrics.flatMap(({ kind, load, name }, ownMetric): Reason[] => {
    if (kind === 'check' || written.some((each) => each.name === kind && each.tags.name === name)) return [];
    const mistaken = written.find(({ writtenName, tags }) => {
      const fitsOwnMetric = Object.keys(tags).every((tag) => tag === 'load' || tag === 'phase');
      return writtenName === name && (tags.load ?? load) === load && fitsOwnMetric;
    });
    return mistaken === undefined
      ? []
      : [{ kind: 'ambiguous-threshold', exitCode: EXIT.invalid, threshold: mistaken.at, ownMetric }];
  });
}
