// Selects the samples that a threshold on a distribution judges, so that those of several runs of a load can be pooled.

import type { Ranked } from '../distributions/aggregate.ts';
import { asRequests, samplesFor } from '../figures/flow-figures.ts';
import { type Measurements, timesOf } from '../figures/operation-figures.ts';
import { valuesOf } from '../requests/sample-recorder.ts';
import { cellsOfSeries } from './script-policy.ts';
import { missingTags, OF_REQUESTS, selectTagged } from './tagged-thresholds.ts';
import { type AnyThreshold, TIMES, TRENDS } from './threshold-verdicts.ts';

export interface PoolableHistogram extends Ranked {
  /** @param other a histogram of the same class */
  merge(other: PoolableHistogram): void;
}

export interface SampleSet {
  /** A copy, which the caller may change. */
  readonly values: PoolableHistogram;
  /** Number of the histogram's units in one unit of the metric. */
  readonly per: number;
}

/** Whether a threshold judges a statistic of many samples, such as a percentile of response times. */
export function isOnDistribution(threshold: AnyThreshold): boolean {
  if (threshold.expression.aggregation.kind === 'count') return false;
  if ('series' in threshold) return threshold.series.type === 'trend';
  return threshold.selector.name in TIMES || TRENDS.has(threshold.selector.name);
}

/** Includes the samples of the warm-up. @param threshold one that `isOnDistribution` accepts */
export function selectSamples(threshold: AnyThreshold, all: Measurements): SampleSet | undefined {
  if ('series' in threshold) return { values: valuesOf(cellsOfSeries(threshold.series, all)), per: 1 };
  const { selector } = threshold;
  if (missingTags(all, selector) !== undefined) return undefined;
  const { name, tags } = selector;
  const tagged = selectTagged(all, selector);
  const measurements = OF_REQUESTS.has(name) ? asRequests(tagged, tags.load) : tagged;
  if (TRENDS.has(name)) return { values: valuesOf(samplesFor(measurements, ({ kind }) => kind === name, tags)), per: 1 };
  return { values: timesOf(measurements, tags, TIMES[name as keyof typeof TIMES]), per: 1_000 };
}
