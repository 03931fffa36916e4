// Counts the seeds with each category and each kind of mistake.

import { formatCount } from '../../src/runtime/numbers.ts';
import { findKnownKind } from './known-kinds.ts';
import { drawTrial } from './model/draw-trial.ts';
import { CATEGORIES, type Mistake } from './oracle/mistake.ts';

export interface Examined {
  readonly seed: number;
  readonly mistakes: readonly Mistake[];
}

export interface Tally {
  readonly lines: readonly string[];
  /** The seeds with a mistake that no known kind explains. */
  readonly unexplained: readonly number[];
}

const SHOWN_SEEDS = 4;
/** A time limit or an overloaded service leaves some questions open, which is no wrong answer while it is rare. */
const MAX_UNDECIDED_SHARE = 0.02;

export function tally(examined: readonly Examined[]): Tally {
  const all = examined
    .toSorted((a, b) => a.seed - b.seed)
    .flatMap(({ seed, mistakes }) =>
      mistakes.map((mistake) => {
        const kind = mistake.category === 'open figure' ? mistake.check : findKnownKind(mistake, drawTrial(seed))?.name;
        return { ...mistake, seed, kind };
      }),
    );
  const listSeeds = (some: typeof all): number[] => [...new Set(some.map(({ seed }) => seed))];
  const count = (some: typeof all): string => formatCount(listSeeds(some).length).padStart(7);
  const lines = CATEGORIES.flatMap((category) => {
    const own = all.filter((each) => each.category === category);
    const kinds = [...Map.groupBy(own, ({ kind, check }) => kind ?? `NEW: ${check}`)];
    return [
      `${count(own)}  ${category}`,
      ...kinds.map(([name, some]) => `    ${count(some)}  ${name} (${listSeeds(some).slice(0, SHOWN_SEEDS).join(', ')})`),
    ];
  });
  const undecided = listSeeds(all.filter(({ category }) => category === 'exit code 96'));
  const isRare = undecided.length <= MAX_UNDECIDED_SHARE * examined.length;
  return {
    lines: [`${formatCount(examined.length).padStart(7)}  seeds`, ...lines],
    unexplained: listSeeds(all.filter(({ kind, category }) => kind === undefined && !(isRare && category === 'exit code 96'))),
  };
}
