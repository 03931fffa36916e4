// Decides between valid, violated and undecided. No checker can call a history valid by itself.

declare const concluded: unique symbol;

/** Only `conclude` makes this verdict: the compiler refuses a literal, because it lacks the hidden field. */
export interface Valid {
  readonly verdict: 'valid';
  readonly [concluded]: true;
}

/** Something that keeps a checker from calling a history valid, although it has found no violation. */
export interface Gap {
  /** Number of operations that the checker has not examined to the end. 0 if the history has nothing to examine. */
  readonly unexamined: number;
  readonly reason: string;
  /** How to close the gap. Absent if `reason` says that. */
  readonly remedy?: string;
}

export interface Undecided extends Gap {
  readonly verdict: 'unknown';
}

export type Conclusion<Proof> = Valid | Undecided | (Proof & { readonly verdict: 'violated' });

/** The result of a search with a budget. It is no boolean, so that giving up cannot pass for either answer. */
export type SearchOutcome = 'found' | 'impossible' | 'gave up';

/**
 * Returns the verdict on a history. A violation stands, whatever was left unexamined. Otherwise the history is valid only if
 * there is no gap.
 * @param proof the violation that the checker found, if any
 * @param gaps what the checker left open, the most important first. `false` is no gap, so that a list can hold conditions.
 */
export function conclude(proof: undefined, gaps: readonly (Gap | false)[]): Valid | Undecided;
export function conclude<Proof extends object>(proof: Proof | undefined, gaps: readonly (Gap | false)[]): Conclusion<Proof>;
export function conclude(proof: object | undefined, gaps: readonly (Gap | false)[]): Conclusion<object> {
  if (proof !== undefined) return { ...proof, verdict: 'violated' };
  const open = gaps.filter((gap) => gap !== false);
  const [first] = open;
  if (first === undefined) return { verdict: 'valid' } as Valid;
  return {
    verdict: 'unknown',
    // Gaps may concern the same operations, so their numbers are not added.
    unexamined: open.reduce((most, { unexamined }) => Math.max(most, unexamined), 0),
    reason: first.reason,
    ...(first.remedy !== undefined && { remedy: first.remedy }),
  };
}

/** Returns the gap of a history that lacks the operations which could have shown a violation. */
export function noEvidence(reason: string, remedy?: string): Gap {
  return { unexamined: 0, reason, ...(remedy !== undefined && { remedy }) };
}
