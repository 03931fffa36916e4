// Formats numbers for axes, legends and tables, and chooses the range of an axis.

import { formatDuration } from '../../../../runtime/duration.ts';
import { formatCount, formatRate, formatShare } from '../../../../runtime/numbers.ts';
import { trendValueText } from '../../text/comparison/trend-format.ts';
import { edgeMs } from '../../../result/statistics/distribution.ts';
import type { ChartData } from './chart-data.ts';

/** Factor by which a logarithmic axis extends beyond its smallest and largest value. */
const ROOM = 1.4;

/**
 * Returns the ends of a logarithmic axis that has room for the series and for the dots of requests.
 * @param min smallest value of the series. Like `max`, it is null while all series are hidden
 */
export function logRange(
  { requests = [] }: Pick<ChartData, 'requests'>,
  min: number | null,
  max: number | null,
): [number, number] {
  const values = [min ?? 0, max ?? 0, ...requests.map(({ value }) => value)].filter((value) => value > 0);
  const shown = values.length > 0 ? values : [1, 10];
  return [Math.min(...shown) / ROOM, Math.max(...shown) * ROOM];
}

export function valueText(chart: ChartData, value: number | null | undefined): string {
  if (value === null || value === undefined) return '–';
  if (chart.unit === 'cores') return value.toFixed(2);
  if (chart.unit === 'share') return formatShare(value);
  if (chart.unit === 'count') return formatCount(value);
  if (chart.unit === 'value') return String(Number(value.toPrecision(4)));
  return chart.unit === 'per second' ? formatRate(value) : trendValueText(chart.unit, value);
}

/** Formats a tick label of the y axis. The value must be a round number. */
export function tickText(chart: Pick<ChartData, 'unit'>, value: number): string {
  if (chart.unit === 'ns' || chart.unit === 'bytes') return value === 0 ? '0' : trendValueText(chart.unit, value);
  if (chart.unit === 'share') return `${Number((value * 100).toPrecision(3))}%`;
  if (chart.unit !== 'ms') return String(Number(value.toPrecision(3)));
  if (value === 0) return '0';
  const [number, unit] = value < 1 ? [value * 1_000, 'us'] : value < 1_000 ? [value, 'ms'] : [value / 1_000, 's'];
  return `${Number(number.toPrecision(3))}${unit}`;
}

/** Formats a position on the x axis, such as '8.5s', '2m', '2m05s', 'p99.9', '800/s', or the name of a result. */
export function positionText(chart: Pick<ChartData, 'x' | 'names'>, x: number): string {
  // Positions between two results have no name.
  if (chart.x === 'result' || chart.x === 'setting') return chart.names?.[x - 1] ?? '';
  if (chart.x === 'rate') return `${formatRate(x)}/s`;
  if (chart.x === 'duration') return tickText({ unit: 'ms' }, x);
  if (chart.x === 'rarity') return x <= 1 ? 'min' : `p${percentileText(x)}`;
  if (x < 60) return `${Number(x.toFixed(2))}s`;
  return x % 60 === 0 ? `${x / 60}m` : formatDuration(x * 1_000);
}

/** Converts a rarity, 1 / (1 - quantile), to a percentile with as many digits as needed: '99.9' for 1,000. */
export function percentileText(rarity: number): string {
  const percentile = 100 * (1 - 1 / rarity);
  return String(Number(percentile.toFixed(Math.max(1, Math.ceil(Math.log10(rarity)) - 1))));
}

/** Formats the response times of a bucket, such as '2.51ms to 3.16ms'. */
export function rangeText(bucket: number): string {
  return `${formatDuration(edgeMs(bucket))} to ${formatDuration(edgeMs(bucket + 1))}`;
}
