// The rule for counted instructions. Each side is counted in up to three processes, with the same
// three seeds, and each seed gives one ratio.
//
//   same       The median ratio is within 0.5 %.
//   more       Every ratio is above 0.5 %, and above three times the range of the ratios.
//   fewer      The same on the other side.
//   undecided  None of these: the benchmark's work depends on the clock or on real chance.

import { known } from '../../../runtime/assert.ts';
import { medianOf } from '../../../runtime/median.ts';

/** Random seeds for the processes that count instructions. BASE and HEAD use the same ones. */
export const COUNT_SEEDS: readonly number[] = [1, 2, 3];

/** Smallest change that counts: half of the 1 % that instruction counting is meant to detect. */
export const MIN_COUNTED_CHANGE = Math.log(1.005);

/**
 * A change must exceed the range of the ratios by this factor. Pure noise of any size then counts as a change in about one case
 * of 200.
 */
const TIMES_THE_SCATTER = 3;

export interface CountJudgement {
  readonly verdict: 'more' | 'fewer' | 'same' | 'undecided';
  /** ln(HEAD / BASE) for each seed. */
  readonly ratios: readonly number[];
  /** Median of `ratios`. */
  readonly change: number;
  readonly reason?: string;
}

/**
 * Judges instruction counts. A change needs all seeds, while one seed suffices for 'same'.
 * @param base instructions per operation, by seed; `base` and `head` each need at least one
 */
export function judgeInstructions(
  base: readonly number[],
  head: readonly number[],
  leastChange = MIN_COUNTED_CHANGE,
): CountJudgement {
  const ratios = base.slice(0, head.length).map((each, at) => Math.log(known(head[at], 'both have it') / each));
  const change = medianOf(ratios);
  if (Math.abs(change) <= leastChange) return { verdict: 'same', ratios, change };
  if (ratios.length < COUNT_SEEDS.length) return { verdict: 'undecided', ratios, change, reason: 'it was not counted again' };
  const sizes = ratios.map((ratio) => Math.sign(change) * ratio);
  const [least, most] = [Math.min(...sizes), Math.max(...sizes)];
  if (least > leastChange && least > TIMES_THE_SCATTER * (most - least))
    return { verdict: change > 0 ? 'more' : 'fewer', ratios, change };
  const said = ratios.map((ratio) => `${ratio < 0 ? '' : '+'}${(100 * Math.expm1(ratio)).toFixed(1)} %`).join(', ');
  return { verdict: 'undecided', ratios, change, reason: `its instruction count varies between runs: ${said}` };
}
