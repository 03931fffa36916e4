// Chooses the members' own counters for an account. Labels often name members, so the series of a metric are added up.

import { isOfRuntime } from '../../result/parts/members.ts';
import type { ValidScenario } from '../../scenario/valid-scenario.ts';
import { factsOf } from '../../systems/registry.ts';
import type { CounterSelector } from '../../systems/system-kind.ts';
import { hasLabels } from '../metrics/member-metrics.ts';

/** Counters of time measure the machine, and those of scrapes measure the run. */
const NO_WORK = /_(seconds|milliseconds)_total$|^(promhttp|scrape|target)_/;

/** Returns a name such as 'messages_total{kind="append"}'. */
export function nameCounter({ name, labels = {} }: CounterSelector): string {
  const pairs = Object.entries(labels).map(([label, value]) => `${label}="${value}"`);
  return pairs.length === 0 ? name : `${name}{${pairs.join(',')}}`;
}

/** Returns the counters on whose growth a threshold sets an upper limit. */
export function listLimitedCounters({ thresholds }: Pick<ValidScenario, 'thresholds'>): CounterSelector[] {
  return thresholds.flatMap(({ selector: { name: metric, tags }, expression: { aggregation, operator } }) => {
    const isGrowth = aggregation.kind === 'count' || aggregation.kind === 'rate';
    if (metric !== 'metric' || tags.name === undefined || !isGrowth || !operator.startsWith('<')) return [];
    return { name: tags.name, ...(tags.labels && { labels: tags.labels }) };
  });
}

/** Returns the names of the counters that a series counts for. */
export type CounterNamer = (series: { readonly name: string; readonly labels: string; readonly isCounter: boolean }) => string[];

export function makeCounterNamer(scenario: Pick<ValidScenario, 'thresholds' | 'system'>): CounterNamer {
  const { counterRatios = [] } = factsOf(scenario.system);
  const selectors = [...listLimitedCounters(scenario), ...counterRatios.flatMap(({ total, per }) => [total, per])];
  const byName = Map.groupBy(selectors, ({ name }) => name);
  return (series) => {
    const { name, isCounter } = series;
    const selected = (byName.get(name) ?? []).filter((each) => hasLabels(series, each)).map(nameCounter);
    const isWork = isCounter && /_(total|count)$/.test(name) && !NO_WORK.test(name) && !isOfRuntime(name);
    return [...new Set([...selected, ...(isWork ? [name] : [])])];
  };
}

/** Whether a counter of `makeCounterNamer` belongs in an account. The others only serve a system's ratios of times. */
export function isShownCounter(name: string): boolean {
  return !/^\w+_seconds_(total|sum)\b/.test(name);
}
