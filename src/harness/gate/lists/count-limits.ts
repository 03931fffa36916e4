// Applies thresholds.json to the counts of a route or a worker.

import { type CountedQuantity, countLimit } from '../../compare/figures/count-rule.ts';
import type { PlannedQuestion } from '../../result/parts/questions.ts';
import { nameCount, showFigure } from '../../result/shown-names.ts';
import { leastChangeFor, type Threshold } from './thresholds.ts';

/** The total that includes each count of a single statement or call. */
export const TOTALS: Partial<Record<CountedQuantity, CountedQuantity>> = {
  'repeated statements': 'statements',
  'repeated calls': 'calls',
};

/**
 * Returns a function that gives the highest passing value for a value of BASE.
 * @param owner the question about the route or the worker
 */
export function findLimit(
  owner: PlannedQuestion,
  { quantity, link }: { readonly quantity: CountedQuantity; readonly link?: { readonly to: string } | undefined },
  { scenario, thresholds }: { readonly scenario: string; readonly thresholds: readonly Threshold[] },
  defaultLimit = (base: number): number => countLimit(quantity, base),
): (base: number) => number {
  const figure = nameCount(quantity, link?.to);
  const total = TOTALS[quantity];
  const asked = { ...owner, figure };
  // An entry that ends with the quantity replaces the rule. A wider entry may be meant for times, so it only loosens the rule.
  const endings = [figure, showFigure(figure), nameCount(quantity, '*')];
  const ofQuantity = thresholds.filter(({ benchmark }) => endings.some((ending) => benchmark.endsWith(ending)));
  const own = leastChangeFor(asked, ofQuantity);
  const [wider = 0] = [asked, { ...owner, figure: total ?? figure }, scenario].flatMap(
    (each) => leastChangeFor(each, thresholds) ?? [],
  );
  return (base) => {
    // A new statement has a count of 0 in BASE, which no share could raise.
    const raise = (change: number): number =>
      Number(((total === undefined ? base : Math.max(1, base)) * Math.exp(change)).toFixed(3));
    if (own !== undefined) return Math.floor(raise(own));
    return Math.floor(Math.max(raise(wider), defaultLimit(base)));
  };
}
