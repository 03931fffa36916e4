// The table of a scenario's main figures, for the screen and for Markdown.

import { LatencyHistogram } from '../../../result/statistics/histogram.ts';
import { percentilesMs } from '../../../result/parts/latency.ts';
import { metricNameOf } from '../../../result/metric-names.ts';
import type { Headline, ScenarioResult, Statistic } from '../../../result/schema.ts';
import { headlineRows, headlineTitle, percentileText } from './headline.ts';
import { OTHER_NAME } from './request-remarks.ts';
import { countOf } from './latency-table.ts';
import { formatCount, formatLatency, formatRate, formatShare, plural } from '../../../../runtime/numbers.ts';
import { sum } from '../../../../runtime/sum.ts';

export interface Figures {
  /** Column headings. The first heading belongs to the column with the row names. */
  readonly heads: readonly string[];
  readonly rows: readonly { readonly name: string; readonly values: readonly string[]; readonly hasFailures: boolean }[];
  /** Number of leading rows that cover all loads together. The other rows break them down. */
  readonly totals: number;
}

type Entry = readonly [name: string, figures: Headline];

/**
 * With faults, the table has a row for each phase. Without faults, it has a row for the total, and
 * then one for each load or operation.
 */
export function figuresOf(scenario: ScenarioResult): Figures {
  const { headline = [], faults, statistics, steps = [] } = scenario;
  const phases = headline.filter(({ load }) => load === undefined);
  // For a flow the total is named 'iterations', because 'all' would be read as the sum of the requests below it.
  const whole = steps.some(({ isRequest }) => isRequest) ? 'iterations' : 'all';
  const names = headlineRows(scenario).map(({ name }) => (faults.length === 0 ? whole : name));
  // Results of older versions have no headline.
  const totals =
    phases.length === 0 ? entriesOf(statistics, () => 'all', scenario) : phases.map((each, at): Entry => [names[at] ?? '', each]);
  const loads = headline.flatMap((each): Entry[] => (each.load === undefined ? [] : [[each.load, each]]));
  const operations = entriesOf(statistics, ({ operation }) => operation, scenario);
  const parts = faults.length > 0 ? [] : loads.length > 0 ? loads : operations.length > 1 ? operations : [];
  // List the names beyond the limit first, because a full screen drops the last rows.
  const ofSteps = entriesOf(steps, ({ operation }) => operation, scenario).toSorted(
    ([a], [b]) => Number(b === OTHER_NAME) - Number(a === OTHER_NAME),
  );
  const entries = [...totals, ...parts, ...ofSteps];
  const hasDrops = entries.some(([, { dropped }]) => dropped > 0);
  return {
    heads: [headlineTitle(scenario), 'count', 'ok/s', 'failed', ...(hasDrops ? ['dropped'] : []), 'p50', 'p95', 'p99', 'max'],
    rows: entries.map(([name, entry]) => ({ name, values: valuesOf(entry, hasDrops), hasFailures: entry.failed > 0 })),
    totals: totals.length,
  };
}

/**
 * Returns a note that the table shows response times, while some thresholds judge service times. Empty if no threshold judges
 * service times.
 */
export function timesLegend({ thresholds }: ScenarioResult): string {
  const onService = thresholds.filter(({ metric }) => /^(service|request)_time$/.test(metricNameOf(metric)));
  const names = new Set(onService.map(({ metric }) => metric.replace(/\{.*/s, '').trim()));
  if (names.size === 0) return '';
  return `above: response time, with waits in the client · ${[...names].join(', ')}: service time, without them`;
}

/** A response of the warm-up is worth a remark if it took twice as long as any later one, and at least this much longer. */
const NOTABLY_SLOWER_MS = 100;

/** Returns a note that the table's times leave out the warm-up, if they hide a slow response. Otherwise it is empty. */
export function warmUpLegend({ statistics }: ScenarioResult): string {
  const ok = statistics.filter(({ outcome }) => outcome === 'ok');
  const { warmUp = [], later = [] } = Object.groupBy(ok, ({ phase }) => (phase === 'warmup' ? 'warmUp' : 'later'));
  const slowestOf = (all: readonly Statistic[]): number => all.reduce((ms, each) => Math.max(ms, each.responseTime.max), 0);
  const [hiddenMs, shownMs] = [slowestOf(warmUp), slowestOf(later)];
  if (later.length === 0 || hiddenMs < Math.max(2 * shownMs, shownMs + NOTABLY_SLOWER_MS)) return '';
  return `the times leave out the warm-up: ${plural(countOf(warmUp), 'response')}, of which the slowest took ${formatLatency(hiddenMs)}`;
}

function valuesOf(entry: Headline, hasDrops: boolean): string[] {
  const { ended, failed, dropped, okPerSecond, max } = entry;
  return [
    formatCount(ended),
    formatRate(okPerSecond),
    ended === 0 ? '–' : formatShare(failed / ended),
    ...(hasDrops ? [formatCount(dropped)] : []),
    ...(['p50', 'p95', 'p99'] as const).map((name) => percentileText(entry, name)),
    formatLatency(max),
  ];
}

/**
 * Computes a table row for each name. As in the headline, counts include the warm-up, whereas times and rates exclude the warm-up
 * unless it is the only data.
 */
function entriesOf(all: readonly Statistic[], nameOf: (each: Statistic) => string, scenario: ScenarioResult): Entry[] {
  return [...Map.groupBy(all, nameOf)].map(([name, own]) => {
    const ok = own.filter(({ outcome }) => outcome === 'ok');
    const later = ok.filter(({ phase }) => phase !== 'warmup');
    const times = new LatencyHistogram();
    for (const { responseTime } of later.length > 0 ? later : ok) times.merge(LatencyHistogram.decode(responseTime.histogram));
    const figures: Headline = {
      phase: 'baseline',
      ended: countOf(own),
      failed: countOf(own) - countOf(ok),
      dropped: 0,
      okPerSecond: sum(ok, (each) => rateOf(each, scenario)),
      ...percentilesMs(times, 'p50', 'p95', 'p99'),
      ...(times.count > 0 && { max: times.max / 1_000 }),
    };
    return [name, figures];
  });
}

/** Returns the rate of the statistic's operations per second, over the time in which their load was measured. */
function rateOf({ load, phase, count }: Statistic, { loads, statistics, durationMs }: ScenarioResult): number {
  if (phase === 'warmup' && statistics.some((each) => each.load === load && each.phase !== 'warmup')) return 0;
  const runningMs = loads?.find((each) => each.load === load)?.runningMs ?? durationMs;
  return runningMs > 0 ? (count * 1_000) / runningMs : 0;
}
