// Formats numbers for people.

import { formatDuration } from './duration.ts';

/** Formats a count, such as '12,405'. */
export function formatCount(count: number): string {
  const whole = Math.round(count);
  // The first call of toLocaleString loads ICU's data, which would slow the start of every thread.
  return Number.isSafeInteger(whole) ? String(whole).replaceAll(/\B(?=(\d{3})+$)/g, ',') : whole.toLocaleString('en-US');
}

/** Formats a count with its noun, such as '1 worker' or '1,200 workers'. */
export function plural(count: number, one: string, many = `${one}s`): string {
  return `${formatCount(count)} ${Math.round(count) === 1 ? one : many}`;
}

/** Formats a rate, such as '495.4' or '812,430'. Shows decimals only below 1,000. */
export function formatRate(perSecond: number): string {
  if (perSecond >= 0.005 && perSecond < 0.05) return perSecond.toFixed(2);
  return perSecond < 1_000 ? perSecond.toFixed(1).replace(/\.0$/, '') : formatCount(perSecond);
}

/** Formats nanoseconds, such as '86.4ns', '1.42us', '251us' or '2.31ms'. */
export function formatNanoseconds(ns: number): string {
  const [value, unit] =
    ns < 999.5 ? [ns, 'ns'] : ns < 999_500 ? [ns / 1e3, 'us'] : ns < 999.5e6 ? [ns / 1e6, 'ms'] : [ns / 1e9, 's'];
  return `${threeDigits(value)}${unit}`;
}

/** Formats a size, such as '312 B', '1.2 KiB' or '24 GiB'. */
export function formatBytes(bytes: number): string {
  let value = bytes;
  let unit = 0;
  for (; value >= 1_023.5 && unit < UNITS.length - 1; unit++) value /= 1_024;
  return `${unit === 0 || value >= 10 ? Math.round(value) : value.toFixed(1).replace(/\.0$/, '')} ${UNITS[unit]}`;
}

/** Formats a share from 0 to 1 as a precise percentage, such as '0.26%'. */
export function formatShare(share: number): string {
  const percent = share * 100;
  return `${percent === 0 ? '0' : threeDigits(percent)}%`;
}

/** Formats a share from 0 to 1 as a rounded percentage, such as '62%' or '0.3%'. Below 0.05% it is '–'. */
export function formatPercent(share: number): string {
  const percent = share * 100;
  if (percent < 0.05) return '–';
  return `${percent < 0.95 ? percent.toFixed(1) : Math.round(percent)}%`;
}

/** Formats a latency, or '–' if nothing was measured. */
export function formatLatency(ms: number | undefined): string {
  return ms === undefined ? '–' : formatDuration(ms);
}

/** Formats a value in the user's own unit. Below 1,000 it has four significant digits. */
export function formatValue(value: number): string {
  return Math.abs(value) >= 1_000 ? formatCount(value) : String(Number(value.toPrecision(4)));
}

const UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB'] as const;

/** Formats with two significant digits below 1, otherwise three. The cut-offs are where rounding would add a digit. */
function threeDigits(value: number): string {
  if (value < 0.995) return value.toPrecision(2);
  return value.toFixed(value >= 99.95 ? 0 : value >= 9.995 ? 1 : 2);
}

/** Formats a count of instructions with enough digits to show a change of 0.5 %. */
export function instructionsText(perOperation: number): string {
  return perOperation < 1_000 ? perOperation.toFixed(1) : formatCount(Math.round(perOperation));
}

/** Shortens a long list of names: 'api-1, api-2 and 18 more'. */
export function namesInShort(names: readonly string[]): string {
  return names.length <= 4 ? names.join(', ') : `${names.slice(0, 2).join(', ')} and ${formatCount(names.length - 2)} more`;
}
