// Chooses the next commit to probe in a line of commits, of which some may be broken.

import type { ProbeOutcome } from './search-inputs.ts';

/** The outcomes so far, by position in the line. The last commit counts as 'above', and the one before the first as 'below'. */
export type Probes = ReadonlyMap<number, ProbeOutcome>;

export interface Bounds {
  /** The last position that is below the limit, or -1. */
  readonly low: number;
  /** The first position after `low` that is above the limit. */
  readonly high: number;
}

/** Each broken commit costs a build. After this many between the bounds, those among them are assumed to be broken too. */
const MAX_BROKEN = 8;

export function findBounds(probes: Probes, length: number): Bounds {
  const low = Math.max(-1, ...listPositions(probes, 'below'));
  const high = Math.min(length - 1, ...listPositions(probes, 'above').filter((at) => at > low));
  return { low, high };
}

/**
 * Returns the position to probe next, or undefined if the bounds cannot get closer. Broken commits usually come in a row, so
 * the gaps beside the bounds go before the gaps between two broken commits.
 */
export function chooseProbe(probes: Probes, length: number): number | undefined {
  const { low, high } = findBounds(probes, length);
  const broken = listPositions(probes, 'broken').filter((at) => at > low && at < high);
  const gaps: Bounds[] = [];
  let start = low;
  for (const end of [...broken.toSorted((a, b) => a - b), high]) {
    if (end - start > 1) gaps.push({ low: start, high: end });
    start = end;
  }
  gaps.sort((a, b) => b.high - b.low - (a.high - a.low));
  const outer = gaps.find((gap) => gap.low === low || gap.high === high);
  const gap = outer ?? (broken.length < MAX_BROKEN ? gaps[0] : undefined);
  return gap === undefined ? undefined : Math.floor((gap.low + gap.high) / 2);
}

function listPositions(probes: Probes, wanted: ProbeOutcome): number[] {
  return [...probes.keys()].filter((at) => probes.get(at) === wanted);
}
