// Lines up the variants of a sweep along one setting.

import { known } from '../../../runtime/assert.ts';
import type { SweptVariant } from './sweep.ts';

/** Groups the indexes of the variants that differ only in one setting. Each group is in the order of that setting's values. */
export function groupAlong(setting: number, variants: readonly Pick<SweptVariant, 'choices'>[]): number[][] {
  const others = (variant: number): string => known(variants[variant], 'it is listed').choices.toSpliced(setting, 1).join();
  return [...Map.groupBy(variants.keys(), others).values()];
}
