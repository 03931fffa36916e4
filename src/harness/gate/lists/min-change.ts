// Applies --min-change, with which a search for a large regression passes over small ones.

import { formatPercent } from '../../../runtime/numbers.ts';
import type { CountComparison } from '../../result/documents/comparison.ts';
import type { Gate, GateSubject } from '../../result/documents/gate.ts';

/** An interval of fewer than four rounds rules nothing out. */
const MIN_CONFIDENCE = 0.85;

/**
 * Gives the verdict 'same' to all that got worse by less than `share`. Failures keep their verdicts.
 * @param share 1 for 100 %; undefined changes nothing
 */
export function ignoreSmallChanges<Result extends Pick<Gate, 'subjects' | 'counts'>>(
  gate: Result,
  share: number | undefined,
): Result {
  if (share === undefined) return gate;
  const ignored = { verdict: 'same', reason: `below the --min-change of ${formatPercent(share)}` } as const;
  const isSmall = ({ verdict, measure, better, counted, first: { ratio, interval, confidence = 0 } }: GateSubject): boolean => {
    const ratios =
      verdict === 'slower' || (verdict === 'undecided' && counted !== undefined)
        ? [ratio]
        : verdict === 'undecided' && confidence >= MIN_CONFIDENCE
          ? interval
          : undefined;
    const isBelow = (each = NaN): boolean => (better === 'lower' ? each : 1 / each) < 1 + share;
    return measure !== 'failures' && ratios?.every((each) => isBelow(each)) === true;
  };
  const isSmallCount = ({ verdict, base, head }: CountComparison): boolean =>
    verdict === 'more' && head.counted / head.operations < ((1 + share) * base.counted) / base.operations;
  return {
    ...gate,
    minChange: share,
    subjects: gate.subjects.map((each) => (isSmall(each) ? { ...each, ...ignored } : each)),
    counts: gate.counts.map((each) => (isSmallCount(each) ? { ...each, ...ignored } : each)),
  };
}
