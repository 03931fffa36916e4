// Judges a route whose counts are ranges, because timers may have made some of its calls.

import { formatCount } from '../../../../../runtime/numbers.ts';
import { compareMedians } from '../../../../compare/figures/compare-samples.ts';
import type { ComparedRow, CountRow } from '../../../../result/documents/rows.ts';
import type { CountedRoute } from './counted-routes.ts';
import { type CountContext, type JudgedRoute, judgeRoute, type RouteJudging } from './judge-route.ts';

const OPEN_RANGE = {
  verdict: 'undecided',
  fewSamples: true,
  reason:
    "the count is uncertain, because a timer or a job makes the same calls. These are BASE's lowest and HEAD's highest possible value",
  remedy: 'Turn that timer or job off in the tested system, or move it to a service of its own.',
} as const;

/** A timer meets only some requests, so in the worst case these would always look like a new loop. */
const BY_MEDIANS: RouteJudging = { compare: (...args) => ({ change: compareMedians(...args), hasOutlier: false }) };

export function isOpenRange({ counted }: CountRow): boolean {
  return counted.isOpen === true;
}

/**
 * @param lowest the requests with the calls that are certainly their own
 * @param highest the same with all doubtful calls
 */
export function judgeRanges(lowest: CountedRoute, highest: CountedRoute, context: CountContext): JudgedRoute {
  const atBest = judgeRoute({ ...lowest, base: highest.base }, context);
  const atWorst = judgeRoute({ ...lowest, head: highest.head }, context, BY_MEDIANS);
  // The same timers run on both sides, so they cancel out between the like ends of the ranges.
  const ofLowest = judgeRoute(lowest, context);
  const ofHighest = judgeRoute(highest, context);
  const atBothEnds = ofLowest.subjects.filter(isSlower).flatMap((each) => {
    const upper = ofHighest.subjects.find(({ id }) => id === each.id);
    if (upper !== undefined && isSlower(upper)) return addUpperEnds(each, upper);
    // The upper ends may vary too much for a verdict, although the rise is certain even at best.
    const best = atBest.subjects.find((other) => other.id === each.id && isSlower(other));
    return best === undefined ? [] : addUpperEnds(each, upper ?? best);
  });
  const risen = atBest.subjects.filter((each) => isSlower(each) || each.counted?.risen !== undefined);
  // The highest values of BASE have a timer's calls, so the lowest are shown where they fail too.
  const certain = [...new Map([...risen, ...atBothEnds].map((each) => [each.id, each])).values()];
  const isAlike = !ofLowest.subjects.some(isFlagged) && !hasRisenAtAll(highest, context);
  const possible = atWorst.subjects.flatMap((subject): CountRow[] => {
    const { id, verdict, base, head } = subject;
    if (certain.some((each) => each.id === id)) return [];
    const isExact = atBest.subjects.some((each) => each.id === id && each.base === base && each.head === head);
    if (isExact || verdict === 'faster') return [subject];
    // A certain rise has failed the route already.
    return verdict === 'same' || certain.length > 0 || isAlike
      ? []
      : [{ ...subject, ...OPEN_RANGE, counted: { ...subject.counted, isOpen: true } }];
  });
  const subjects = [...certain, ...possible];
  // A rare loop looks like a timer that only HEAD has.
  const rare = subjects.some(isFlagged) ? [] : ofHighest.subjects.filter(({ counted }) => counted?.risen !== undefined);
  return {
    subjects: [
      ...subjects.filter(({ id }) => !rare.some((each) => each.id === id)),
      ...rare.map((each) => ({ ...each, ...OPEN_RANGE, reason: `${each.reason}; a timer or a job may have made these calls` })),
    ],
    hasOutlier: atBest.hasOutlier || ofHighest.hasOutlier,
  };
}

/** Says that a row shows the lower ends of ranges, so that nobody takes them for exact counts. */
function addUpperEnds(subject: CountRow, upper: CountRow): CountRow {
  const { base = 0, head = 0 } = upper;
  const { counted, reason, base: lowBase = 0, head: lowHead = 0 } = subject;
  if (counted === undefined || (base <= lowBase && head <= lowHead)) return subject;
  const atMost = { base: Math.max(base, lowBase), head: Math.max(head, lowHead) };
  const remark = `with the calls that may be a timer's, the counts are ${formatCount(atMost.base)} and ${formatCount(atMost.head)}`;
  // A call that is doubtful only in BASE would look new at the lower end.
  const causes = subject.causes?.filter(({ name }) => upper.causes?.some((other) => other.name === name)) ?? [];
  return {
    ...subject,
    counted: { ...counted, atMost },
    reason: reason === undefined ? remark : `${reason}; ${remark}`,
    ...(causes.length > 0 && { causes }),
  };
}

/** A timer's calls would raise a limit that is a share, so only the allowance for a count of 0 applies here. */
function hasRisenAtAll(route: CountedRoute, context: CountContext): boolean {
  let hasRisen = false;
  judgeRoute(route, context, {
    compare(samples, limitFor) {
      const change = compareMedians(samples, (base) => base + limitFor(0));
      hasRisen ||= change !== undefined && change.head > change.base + limitFor(0);
      return { change: undefined, hasOutlier: false };
    },
  });
  return hasRisen;
}

function isSlower({ verdict }: CountRow): boolean {
  return verdict === 'slower';
}

export function isFlagged({ verdict }: ComparedRow): boolean {
  return verdict === 'slower' || verdict === 'undecided';
}
