// Formats the time of a microbenchmark, and how far it can be trusted. The median stands in if no quiet time was measured.

import { formatNanoseconds } from '../../../../runtime/numbers.ts';
import {
  findQuietSpread,
  findQuietTime,
  MAX_SETTLED_SPREAD,
  type Microbenchmark,
} from '../../../result/parts/microbenchmarks.ts';

export const UNSETTLED_MARK = '~';

export interface ShownTime {
  readonly nanoseconds: number;
  /** Share of the time. Undefined for the quiet time of a single repeat. */
  readonly spread: number | undefined;
  readonly unsettled: Microbenchmark['unsettled'];
}

/** Undefined if the benchmark has no time. */
export function findShownTime(benchmark: Microbenchmark): ShownTime | undefined {
  const { nanoseconds, unsettled } = benchmark;
  if (nanoseconds === undefined) return undefined;
  const best = findQuietTime(benchmark);
  if (best === undefined) {
    const { median, interval95 } = nanoseconds;
    return { nanoseconds: median, spread: Math.max(interval95[1] - median, median - interval95[0]) / median, unsettled };
  }
  const spread = findQuietSpread(benchmark);
  if (spread === undefined || unsettled === 'warming up') return { nanoseconds: best, spread, unsettled };
  return { nanoseconds: best, spread, unsettled: spread > MAX_SETTLED_SPREAD ? 'wide spread' : undefined };
}

export function hasQuietTimes(all: readonly Microbenchmark[]): boolean {
  return all.some(({ quietTimes }) => quietTimes !== undefined);
}

/** Returns a text such as '9.20us', or '~9.20us' if the time did not settle. */
export function formatTime({ nanoseconds, unsettled }: ShownTime): string {
  return `${unsettled ? UNSETTLED_MARK : ''}${formatNanoseconds(nanoseconds)}`;
}

export function explainSpread(all: readonly Microbenchmark[]): string {
  if (hasQuietTimes(all)) return "time: the mean at the machine's full speed, in the best repeat; ± reaches the second best";
  return all.some(({ repeatMedians = [] }) => repeatMedians.length > 1)
    ? '± covers the 95% intervals of the medians of all repeats'
    : '± is the 95% interval of the median';
}

/** Explains the mark. Empty if all times have settled. */
export function explainUnsettled(all: readonly Microbenchmark[]): string[] {
  const reasons = [...Map.groupBy(all, (each) => findShownTime(each)?.unsettled)].flatMap(([reason, own]) =>
    reason === undefined ? [] : `${reason}: ${own.length}`,
  );
  if (reasons.length === 0) return [];
  return [`${UNSETTLED_MARK} did not settle (${reasons.join(', ')}); try \`micro --time 2s\` on an idle machine`];
}
