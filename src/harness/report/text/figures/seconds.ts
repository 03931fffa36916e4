// Percentiles over time. If few operations succeeded, several seconds are combined.

import type { Second } from '../../../result/schema.ts';

/** Percentiles that are recorded for each second, the highest first. */
const NAMES = ['p99', 'p95', 'p50'] as const;
export type OverTime = (typeof NAMES)[number];

/**
 * Returns a percentile for drawing. Each percentile is taken over its own window of seconds, so the values may contradict each
 * other. The result is therefore clamped between the lower percentiles and this second's maximum.
 */
export function percentileOf(second: Second, name: OverTime): number | undefined {
  if (second[name] === undefined) return undefined;
  const upToIt = NAMES.slice(NAMES.indexOf(name)).map((each) => second[each] ?? 0);
  return Math.min(second.max ?? Infinity, Math.max(...upToIt));
}

/** Returns the highest percentile of a second. Undefined if too few operations succeeded. */
export function tailOf(second: Second): { readonly name: OverTime; readonly ms: number; readonly seconds: number } | undefined {
  for (const name of NAMES) {
    const ms = second[name];
    if (ms !== undefined) return { name, ms, seconds: second.windows?.[name] ?? 1 };
  }
  return undefined;
}

/** Returns the highest percentile that is known for more than half of the seconds in which operations succeeded. */
export function tailNameOf(seconds: readonly Second[]): OverTime | undefined {
  const answered = seconds.filter(({ max }) => max !== undefined);
  return NAMES.find((name) => answered.filter((second) => second[name] !== undefined).length * 2 > answered.length);
}

/** Says over how many seconds a percentile was taken, such as 'p99 over 2 to 5s'. Undefined if no second has the percentile. */
export function windowWords(seconds: readonly Second[], name: OverTime): string | undefined {
  const lengths = seconds.filter((second) => second[name] !== undefined).map(({ windows }) => windows?.[name] ?? 1);
  if (lengths.length === 0) return undefined;
  let [least, most] = [Infinity, 0];
  for (const length of lengths) [least, most] = [Math.min(least, length), Math.max(most, length)];
  return `${name} over ${least === most ? '' : `${least} to `}${most}s`;
}
