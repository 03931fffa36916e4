// Formats how far the time of a microbenchmark can be trusted.

import { formatNanoseconds } from '../../../../runtime/numbers.ts';
import type { Microbenchmark } from '../../../result/schema.ts';

export const UNSETTLED_MARK = '~';

/** Returns a text such as '9.20us', or '~9.20us' if the time did not settle. */
export function formatMedian({ nanoseconds, unsettled }: Microbenchmark): string {
  return nanoseconds === undefined ? '–' : `${unsettled ? UNSETTLED_MARK : ''}${formatNanoseconds(nanoseconds.median)}`;
}

export function explainSpread(all: readonly Microbenchmark[]): string {
  return all.some(({ repeatMedians = [] }) => repeatMedians.length > 1)
    ? '± covers the 95% intervals of the medians of all repeats'
    : '± is the 95% interval of the median';
}

/** Explains the mark. Empty if all times have settled. */
export function explainUnsettled(all: readonly Microbenchmark[]): string[] {
  const reasons = [...Map.groupBy(all, ({ unsettled }) => unsettled)].flatMap(([reason, own]) =>
    reason === undefined ? [] : `${reason}: ${own.length}`,
  );
  if (reasons.length === 0) return [];
  return [`${UNSETTLED_MARK} did not settle (${reasons.join(', ')}); try \`micro --time 2s\` on an idle machine`];
}
