// Latencies of successful operations, by phase, load and operation, with the numbers of failures.

import { LatencyHistogram } from '../../../result/statistics/histogram.ts';
import { restsOnFewSamples, SHOWN_PERCENTILES, isMerelyMaximum } from '../../../result/parts/latency.ts';
import { PHASES, type ScenarioResult, type Statistic } from '../../../result/schema.ts';
import { formatCount, formatLatency } from '../../../../runtime/numbers.ts';
import { sum } from '../../../../runtime/sum.ts';
import { FLOW_NAME } from './figure-row.ts';
import { FEW_LEGEND, FEW_MARK } from './headline.ts';
import { labelLoad, type LoadContext } from '../load-labels.ts';

const NOTE = 'times are of successes only, and exclude the warm-up unless a row says warmup';
const LOWER_BOUND = '≥ marks a lower bound, because dropped requests would have waited longer';

export function noteOf(groups: readonly Group[], isFewExplained: boolean): string {
  const hasFew = !isFewExplained && groups.some(({ statistics }) => restsOnFewSamples(countOf(statistics), 'p99'));
  const hasBound = groups.some(({ isLowerBound }) => isLowerBound);
  return [NOTE, ...(hasFew ? [FEW_LEGEND] : []), ...(hasBound ? [LOWER_BOUND] : [])].join('; ');
}

export type Time = 'responseTime' | 'serviceTime';

/** Successful operations with the same phase, load or kind. */
export interface Group {
  readonly group: string;
  readonly label: string;
  readonly statistics: readonly Statistic[];
  /** The end of the label, such as '(3 failed)', if it has more than a name. */
  readonly remark?: string;
  /** Operations that failed, in any phase. Absent if the row does not count them. */
  readonly failed?: number;
  /** Whether the times are only a lower bound, because the generator dropped arrivals that would have made them longer. */
  readonly isLowerBound: boolean;
}

/** Groups successful operations, in the order of the table. */
export function groupsOf({
  statistics: all,
  steps = [],
  loads: results,
  ...context
}: Pick<ScenarioResult, 'statistics' | 'steps' | 'loads'> & LoadContext): Group[] {
  const ok = all.filter(({ outcome }) => outcome === 'ok');
  const loads = [...new Set(all.map(({ load }) => load))];
  // Dropped arrivals make the times a lower bound only in the phases in which they occurred.
  const lacksDropped = ({ load, phase }: Statistic) =>
    phase !== 'warmup' && results.some((result) => result.load === load && result.droppedIn?.includes(phase) === true);
  const ofFlows = all.some(({ operation }) => operation === FLOW_NAME) ? ', iterations' : '';
  const groups: Omit<Group, 'isLowerBound'>[] = [
    ...PHASES.map((phase) => ({
      group: 'phase',
      label: `${phase}${ofFlows}`,
      statistics: ok.filter((each) => each.phase === phase),
    })),
    // A single load needs no rows of its own.
    ...(loads.length > 1 ? loads : []).flatMap((load) => [
      named(
        'load',
        labelLoad(load, context),
        all.filter((each) => each.load === load),
      ),
      {
        group: 'load',
        label: `${labelLoad(load, context)} (fault)`,
        statistics: ok.filter((each) => each.load === load && each.phase === 'fault'),
      },
    ]),
    ...[...Map.groupBy(all, ({ operation }) => operation)].map(([name, own]) =>
      named('operation', name === FLOW_NAME ? 'iterations' : name, own),
    ),
    // Give each request and step of a flow a row. If a flow catches a step's error, no other table shows that failure.
    ...[...Map.groupBy(steps, ({ operation }) => operation)]
      .map(([name, own]) => named(own[0]?.isRequest === true ? 'request' : 'step', name, own))
      .sort((a, b) => a.group.localeCompare(b.group)),
  ];
  return groups
    .filter(({ statistics, failed = 0 }) => countOf(statistics) + failed > 0)
    .map((group) => ({
      ...group,
      isLowerBound: group.statistics.some(lacksDropped),
    }));
}

/**
 * Returns a row that counts all failures, so that an operation that always fails is listed too. Times of the warm-up are used
 * only if no operation succeeded later.
 */
function named(group: string, name: string, own: readonly Statistic[]): Omit<Group, 'isLowerBound'> {
  const ok = own.filter(({ outcome }) => outcome === 'ok');
  const failed = countOf(own) - countOf(ok);
  const later = ok.filter(({ phase }) => phase !== 'warmup');
  const isWarmup = later.length === 0 && ok.length > 0;
  const remarks = [...(isWarmup ? ['warmup'] : []), ...(failed === 0 ? [] : [`${formatCount(failed)} failed`])];
  const statistics = isWarmup ? ok : later;
  if (remarks.length === 0) return { group, label: name, statistics };
  const remark = `(${remarks.join(', ')})`;
  return { group, label: `${name} ${remark}`, remark, statistics, failed };
}

/** Returns the percentiles that get a column. In most runs p99.9 rests on a few samples, and would only repeat the maximum. */
export function listPercentiles(groups: readonly Group[]): (typeof SHOWN_PERCENTILES)[number][] {
  const mostSamples = Math.max(1, ...groups.map(({ statistics }) => countOf(statistics)));
  return SHOWN_PERCENTILES.filter(([, p]) => p <= 99 || !restsOnFewSamples(mostSamples, p));
}

/** Formats the times of one of the table's `groups`. */
export function numbers({ statistics, isLowerBound }: Group, time: Time, groups: readonly Group[]): string[] {
  const merged = new LatencyHistogram();
  for (const statistic of statistics) merged.merge(LatencyHistogram.decode(statistic[time].histogram));
  if (merged.count === 0) return [...listPercentiles(groups).map(() => '–'), '–'];
  // Use the stored maximum, because the histogram's maximum has only three significant digits.
  const maxMs = Math.max(...statistics.map((statistic) => statistic[time].max));
  const bound = isLowerBound ? '≥' : '';
  const percentiles = listPercentiles(groups).map(([, p]) => {
    const isFew = restsOnFewSamples(merged.count, p);
    if ((isFew && p > 99) || isMerelyMaximum(merged.count, p)) return '–';
    return `${bound}${formatLatency(Math.min(maxMs, merged.nearestRank(p) / 1_000))}${isFew ? FEW_MARK : ''}`;
  });
  return [...percentiles, bound + formatLatency(maxMs)];
}

export function countOf(statistics: readonly Statistic[]): number {
  return sum(statistics, ({ count }) => count);
}
