// Describes the changes of level in a history, and sums them up.

import { EXIT } from '../../../../runtime/exit-code.ts';
import { plural } from '../../../../runtime/numbers.ts';
import { judgeStep, levelsAround } from '../../../benchmarks/compare/regressions.ts';
import { isMuchMore } from '../../../benchmarks/compare/request-counts.ts';
import type { Trend, Trends } from '../../../result/documents/trends.ts';
import { type Change, QUANTITY_WORDS, SMALL_CHANGE } from './change.ts';
import { trendName, trendValueText } from './trend-format.ts';

/** Returns the changes of level, and the counts that jumped in the latest result. With --since, earlier changes are folded. */
export function trendChanges({ series, since }: Trends): Change[] {
  return series.flatMap((trend, index) => {
    const steps = (trend.changes ?? []).map(({ at, ratio }, change): Change => {
      const direction = judgeStep(trend, change);
      const isGated = since?.regressions.some((each) => each.series === index && each.change === change);
      return {
        ...describeStep(trend, at, levelsAround(trend, change)),
        ratio,
        direction,
        word: direction === 'small' ? SMALL_CHANGE : direction,
        isFolded: !(isGated ?? direction !== 'small'),
      };
    });
    return [...steps, ...findLatestJump(trend)];
  });
}

/** A test needs three results after a change, but many failures or queries should show at once. */
export function findLatestJump(trend: Trend): Change[] {
  const { quantity, points } = trend;
  const [before, after] = points.slice(-2).map(({ value }) => value);
  if (quantity === undefined || before === undefined || after === undefined || !isMuchMore(quantity, before, after)) return [];
  const verdict = { direction: 'worse', word: QUANTITY_WORDS[quantity].worse, note: 'only the latest result shows it' } as const;
  return [
    { ...describeStep(trend, points.length - 1, [before, after]), ...verdict, ratio: after / (before || 1), isFolded: false },
  ];
}

function describeStep(trend: Trend, at: number, [before, after]: readonly [number, number]) {
  const { unit, metric, quantity, points } = trend;
  const show = (value: number) => ({ value, text: trendValueText(unit, value, metric) });
  const figure = quantity === undefined ? '' : QUANTITY_WORDS[quantity].figure;
  return {
    name: trendName({ ...trend, label: trend.label?.replace(new RegExp(` ${figure}$`), '') }),
    figure,
    quantity,
    base: show(before),
    head: show(after),
    statistics: { since: points[at]?.commit?.slice(0, 7) ?? points[at]?.id ?? '' },
  };
}

export function trendsOutcome(
  { since, series }: Trends,
  changes: readonly Change[],
): { readonly mood: 'good' | 'doubtful' | 'bad'; readonly words: string; readonly exitCode: number } {
  const period = since === undefined ? '' : ` since ${since.ref}`;
  const gated = since?.regressions.length ?? 0;
  if (gated > 0) return { mood: 'bad', words: `${plural(gated, 'change')} for the worse${period}`, exitCode: EXIT.regression };
  const worse = changes.filter(({ direction, isFolded }) => direction === 'worse' && !isFolded).length;
  const exitCode = EXIT.passed;
  if (worse > 0) return { mood: 'doubtful', words: `${plural(worse, 'change')} for the worse`, exitCode };
  const isTested =
    since === undefined ? series.some((each) => each.changes !== undefined) : since.results > (since.unjudged ?? 0);
  if (!isTested) return { mood: 'doubtful', words: `too few results to find a change${period}`, exitCode };
  return { mood: 'good', words: `no change for the worse${period}`, exitCode };
}
