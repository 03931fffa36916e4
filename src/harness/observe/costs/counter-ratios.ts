// Computes the ratios of own counters that a kind of system names, such as the entries for each append.

import type { NodeFigure } from '../../result/parts/node-figures.ts';
import type { CounterRatio } from '../../systems/system-kind.ts';
import { nameCounter } from './own-counters.ts';
import type { Work } from './work.ts';

/** A mean of fewer events is left out. */
const MIN_EVENTS = 30;

export function computeRatios(ratios: readonly CounterRatio[], { counters }: Pick<Work, 'counters'>): NodeFigure[] {
  return ratios.flatMap(({ total, per, ...figure }) => {
    const events = counters?.get(nameCounter(per));
    const grown = counters?.get(nameCounter(total));
    if (events === undefined || grown === undefined || events < MIN_EVENTS) return [];
    return { ...figure, value: ((figure.unit === 'ms' ? 1_000 : 1) * grown) / events };
  });
}
