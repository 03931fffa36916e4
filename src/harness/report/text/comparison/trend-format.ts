// Formats the values of trends.

import { formatDuration } from '../../../../runtime/duration.ts';
import type { Trends, TrendUnit } from '../../../result/documents/trends.ts';
import { formatBytes, formatNanoseconds, formatRate, formatShare, plural } from '../../../../runtime/numbers.ts';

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
    case 'percent':
      return formatShare(value / 100);
    case 'factor':
      return `x${Number(value.toPrecision(3))}`;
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

/** Names the only figures of a history that are not as measured. */
export function scalingNote({ series }: Trends): string | undefined {
  if (!series.some(({ unit, metric }) => unit === 'ns' && metric.endsWith(' median'))) return undefined;
  return "The medians of microbenchmarks are scaled to the machine's speed in its first result. All other figures are as measured.";
}

/** Warns that some points may be in the wrong order. */
export function orderWarning({ unknownCommits }: Trends): string | undefined {
  if (unknownCommits === undefined) return undefined;
  return `Git does not know ${plural(unknownCommits, 'commit')}, whose results are in the order of their dates. To order them by ancestry, run history in a full clone of their repository.`;
}
