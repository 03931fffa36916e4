// The two things that the search for a commit asks: a history, and an instrument that compares two commits.
//
// A rise is ln of the factor by which a figure got worse, so the rises of successive commits add up.

import type { RangeCommit } from '../trees/commit-range.ts';

export interface SearchHistory {
  /** See `mainLine`. */
  listLine(from: string, to: string): Promise<readonly RangeCommit[]>;
  /** Returns the commits of a line that change a file which the figure may depend on. A wrong choice only costs time. */
  selectReaching(from: string, line: readonly RangeCommit[]): Promise<readonly RangeCommit[]>;
  /** Returns the ids of the commits up to `to` that rewrite or revert lines of `commit`, the likeliest revert first. */
  listRewrites(parent: string, commit: string, to: string): Promise<readonly string[]>;
  /** Returns the last common commit. Undefined if the histories are unrelated. */
  findFork(one: string, other: string): Promise<string | undefined>;
}

export type ProbeOutcome = 'above' | 'below' | 'broken';

export interface Slowdown<Evidence> {
  readonly from: string;
  readonly to: string;
  readonly rise: number;
  readonly evidence: Evidence;
}

export type PairVerdict<Evidence> =
  | ({ readonly kind: 'slower' } & Slowdown<Evidence>)
  /** `maxRise` is the largest rise that the measurement leaves possible. */
  | { readonly kind: 'not slower'; readonly maxRise: number }
  | { readonly kind: 'undecided' | 'broken' };

export interface SearchInstrument<Evidence> {
  /** Says quickly on which side of `limit` the rise between two commits lies. The outcome may be wrong. */
  probe(from: string, to: string, limit: number): Promise<ProbeOutcome>;
  /** Judges two commits by the gate's rule. With `explains`, it also looks for the function or query. */
  judge(from: string, to: string, explains: boolean): Promise<PairVerdict<Evidence>>;
}
