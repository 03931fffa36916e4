// Formats names and values of trends.

import { formatDuration } from '../../../../runtime/duration.ts';
import type { Trend, TrendUnit } from '../../../result/documents/trends.ts';
import { formatBytes, formatNanoseconds, formatRate } from '../../../../runtime/numbers.ts';

/** @param metric the name of the quantity. A rate whose name has 'B/s' is shown in multiples of bytes. */
export function trendValueText(unit: TrendUnit, value: number, metric = ''): string {
  switch (unit) {
    case 'ns':
      return formatNanoseconds(value);
    case 'ms':
      return formatDuration(value);
    case 'bytes':
      return formatBytes(value);
    case 'per second':
      return /(^| )B\/s( |$)/.test(metric) ? byteRateText(value) : `${formatRate(value)}/s`;
    case 'per operation':
      return String(Number(value.toPrecision(6)));
  }
}

/** Formats bytes per second in powers of 1,000, as Go does: '2.86 GB/s'. */
function byteRateText(perSecond: number): string {
  const rounded = Number(perSecond.toPrecision(3));
  const power = Math.min(4, Math.max(0, Math.floor(Math.log10(rounded) / 3)));
  return `${Number((rounded / 1_000 ** power).toPrecision(3))} ${['', 'k', 'M', 'G', 'T'][power]}B/s`;
}

export function trendName({ metric, variant }: Trend): string {
  return variant === 1 ? metric : `${metric} (configuration ${variant})`;
}
