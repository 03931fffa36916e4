// Names the series of a growth test, for its findings, the gate and the reports.

import { formatBytes, formatCount, formatLatency } from '../../runtime/numbers.ts';
import type { GrowthSeries, GrowthShape } from './parts/data-growth.ts';

export function nameShape(shape: GrowthShape | undefined): string {
  return shape === 'superlinear' ? 'worse than linear' : (shape ?? 'not known');
}

export function nameSeries({ quantity, service }: GrowthSeries): string {
  return service === undefined ? quantity : `${quantity} of ${service}`;
}

export function formatGrowthValue({ quantity }: GrowthSeries, value: number): string {
  if (quantity === 'CPU time') return formatLatency(value);
  return quantity === 'response bytes' ? formatBytes(value) : formatCount(value);
}

/** Returns a text such as '11 at size 10, 101 at size 100, 1,001 at size 1,000'. */
export function describePoints(sizes: readonly number[], series: GrowthSeries): string {
  return series.values
    .map((value, at) => `${formatGrowthValue(series, value)} at size ${formatCount(sizes[at] ?? 0)}`)
    .join(', ');
}
