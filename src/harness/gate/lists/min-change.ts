// Applies --min-change, with which a search for a large regression passes over small ones.

import { formatPercent } from '../../../runtime/numbers.ts';
import { HARMLESS } from '../../compare/rounds/gate-rule.ts';
import type { CountComparison } from '../../result/documents/comparison.ts';
import type { Gate } from '../../result/documents/gate.ts';
import { type GateRow, type GateRatios, isMeasured } from '../../result/documents/rows.ts';

/** An interval of fewer than four rounds rules nothing out. */
const MIN_CONFIDENCE = 0.85;

/**
 * Gives the verdict 'same' to all that got worse by less than `share`. A slowdown that may be larger becomes undecided.
 * Failures and lost plans have no size, and keep their verdicts.
 * @param share 1 for 100 %; undefined changes nothing
 */
export function ignoreSmallChanges<Result extends Pick<Gate, 'subjects' | 'counts'>>(
  gate: Result,
  share: number | undefined,
): Result {
  if (share === undefined) return gate;
  const ignored = { verdict: 'same', reason: `below the --min-change of ${formatPercent(share)}` } as const;
  const judge = (subject: GateRow): GateRow => {
    if (!isMeasured(subject)) return subject;
    const { verdict, measure, better } = subject;
    if (measure === 'failures' || measure === 'plan' || (verdict !== 'slower' && verdict !== 'undecided')) return subject;
    const isBelow = (limit: number, ratio = NaN): boolean => (better === 'lower' ? ratio : 1 / ratio) < limit;
    const rulesOut = (limit: number, { interval, confidence = 0 }: Partial<GateRatios> = {}): boolean =>
      confidence >= MIN_CONFIDENCE && interval?.every((end) => isBelow(limit, end)) === true;
    if (subject.type !== 'timed') {
      const hasRisen = verdict === 'slower' || subject.type === 'count';
      return hasRisen && isBelow(1 + share, subject.ratio) ? { ...subject, ...ignored } : subject;
    }
    const { first, rerun } = subject;
    if (verdict === 'undecided') return rulesOut(1 + share, first) ? { ...subject, ...ignored } : subject;
    if (!isBelow(1 + share, first.ratio)) return subject;
    if (first.interval?.every((end) => isBelow(1 + share, end)) !== false) return { ...subject, ...ignored };
    if (rulesOut(1 + share, rerun)) return { ...subject, ...ignored, reason: `its rerun shows that it is ${ignored.reason}` };
    const reason = `it got worse, but its rounds vary too much to show that this is ${ignored.reason}`;
    return { ...subject, verdict: 'undecided', reason, ...(rulesOut(Math.exp(HARMLESS), first) && { harmless: true }) };
  };
  const isSmallCount = ({ verdict, base, head }: CountComparison): boolean =>
    verdict === 'more' && head.counted / head.operations < ((1 + share) * base.counted) / base.operations;
  return {
    ...gate,
    minChange: share,
    subjects: gate.subjects.map(judge),
    counts: gate.counts.map((each) => (isSmallCount(each) ? { ...each, ...ignored } : each)),
  };
}
