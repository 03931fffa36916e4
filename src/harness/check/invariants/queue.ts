// Checks a queue whose order does not matter, like Jepsen's total-queue: each enqueued value must come out as often as the
// delivery guarantee promises. In a linearizable queue, a dequeue may also report "empty" only if the queue was empty at some
// moment of the call.

import { sum } from '../../../runtime/sum.ts';
import { plural } from '../../../runtime/numbers.ts';
import type { Delivery } from '../../history/promises.ts';
import { LOST_OR_STALE } from '../../result/evidence.ts';
import { describeValue } from '../models/model.ts';
import type { Fate } from '../missing-writes.ts';
import type { Operation } from '../operation.ts';
import { type CheckerVerdict, type Finding, judged, sampleOf } from '../verdict.ts';
import { findFalseEmpty } from './queue-empties.ts';
import type { GroupedQueue, QueueItem } from './queue-items.ts';
import { REMEDIES } from '../remedies.ts';

export type QueuePromise = Delivery | 'strict-serializable';
const PROMISES = ['strict-serializable', 'exactly-once', 'at-least-once', 'at-most-once'] as const;
const DELIVERING = ['exactly-once', 'at-least-once'] as const;
const KEEPING = ['strict-serializable', ...DELIVERING] as const;

/**
 * Checks what needs no search. For unique values, that is everything.
 * @param more the findings of a search
 */
export function judgeQueue(grouped: GroupedQueue, promise: QueuePromise, more: readonly Finding[] = []): CheckerVerdict {
  const { all, empties, unanswered } = grouped;
  const duplicated = all.filter(({ enqueues, dequeues }) => enqueues.length > 0 && dequeues.length > enqueues.length);
  const losses = lossesIn(grouped);
  const findings: Finding[] = [
    ...impossibleItems(all),
    ...losses.findings,
    ...duplicated.slice(0, 1).map(({ value, enqueues, dequeues }) => {
      const more = duplicated.length > 1 ? `, and ${duplicated.length - 1} more came out too often` : '';
      return {
        breaks: ['strict-serializable', 'exactly-once', 'at-most-once'],
        symptom: 'duplicated',
        reason: `${describeValue(value)} came out ${dequeues.length} times and went in ${enqueues.length} times${more}`,
        involved: [...enqueues, ...dequeues],
      };
    }),
    ...(losses.lost > 0 ? [] : findFalseEmpty(grouped)),
    ...more,
  ];
  const hidden = all.find(({ hidesCopies }) => hidesCopies);
  if (hidden !== undefined) {
    const reason = `${describeValue(hidden.value)} was enqueued more than once, and a drain's set does not show how often it came out`;
    findings.push({ doubts: PROMISES, unexamined: hidden.enqueues.length, reason, remedy: REMEDIES.uniqueValues });
  }
  const dequeued = sum(all, ({ dequeues }) => dequeues.length);
  if (dequeued + empties.length === 0)
    findings.unshift({ doubts: PROMISES, reason: 'nothing was taken out', remedy: REMEDIES.moreReads });
  else if (dequeued === 0 && losses.lost > 0)
    findings.push({ doubts: ['at-most-once'], reason: 'no dequeue returned an element', remedy: REMEDIES.moreReads });
  const counts = {
    enqueued: sum(all, ({ enqueues }) => enqueues.filter(isAcknowledged).length),
    dequeued,
    empty: empties.length,
    unanswered: unanswered.length,
    duplicated: duplicated.length,
    missing: losses.missing,
    ...(promise !== 'at-most-once' && losses.lost > 0 && { [losses.fate]: losses.lost }),
  };
  return judged({ checker: 'queue', counts }, findings, { promise, among: PROMISES }, describeQueueOperation);
}

const isAcknowledged = ({ outcome }: Operation): boolean => outcome === 'ok';

/** Finds the first value that came out of the queue without having gone in before. */
function impossibleItems(items: readonly QueueItem[]): Finding[] {
  let repeat: Finding | undefined;
  for (const { value, enqueues, dequeues } of items) {
    if (enqueues.length === 0)
      return [{ breaks: PROMISES, reason: `${describeValue(value)} was dequeued, but never enqueued`, involved: dequeues }];
    const byReturn = dequeues.toSorted((a, b) => a.returnedAt - b.returnedAt);
    const at = byReturn.findIndex((dequeue, place) => (enqueues[place]?.calledAt ?? -1) > dequeue.returnedAt);
    const early = byReturn[at];
    if (early === undefined) continue;
    const finding = { reason: `${describeValue(value)} was dequeued before it was enqueued`, involved: [early, ...enqueues] };
    if (at === 0) return [{ ...finding, breaks: PROMISES }];
    // This is not the value's first dequeue, so it is only a duplicate, which at-least-once delivery allows.
    repeat ??= { ...finding, breaks: PROMISES.filter((promise) => promise !== 'at-least-once') };
  }
  return repeat === undefined ? [] : [repeat];
}

/** Returns the acknowledged enqueues of a value for which no dequeue is left. The last ones are the easiest to excuse. */
function listLeft(item: QueueItem): Operation[] {
  if (item.hidesCopies) return [];
  const acknowledged = item.enqueues.filter(isAcknowledged).sort((a, b) => a.returnedAt - b.returnedAt);
  if (acknowledged.length <= 1) return acknowledged.slice(item.dequeues.length);
  // A dequeue that returned before an enqueue was called has not delivered it. It may be the second delivery of another copy.
  const returns = item.dequeues.map(({ returnedAt }) => returnedAt).sort((a, b) => b - a);
  let delivered = 0;
  for (const { calledAt } of item.enqueues.filter(isAcknowledged).reverse())
    if ((returns[delivered] ?? -1) > calledAt) delivered++;
  return acknowledged.slice(delivered);
}

/**
 * Finds acknowledged values that never came out (`missing`). `lost` counts those that dequeues with an unknown outcome
 * cannot explain. Their loss is proven only if the queue ended empty. Otherwise the response "empty" may have been stale.
 */
function lossesIn({ all, empties, unanswered, isDrained, hasFinalReads }: GroupedQueue): {
  missing: number;
  lost: number;
  fate: Fate;
  findings: Finding[];
} {
  const empty = empties.at(-1);
  const left = all.flatMap(listLeft);
  const missing = left.filter(({ returnedAt }) => returnedAt < (empty?.calledAt ?? -1));
  const earlier = unanswered.filter(({ calledAt }) => calledAt < (empty?.returnedAt ?? -1));
  const excuses = earlier.length;
  const mayBeDrained = earlier.some(({ f }) => f === 'drain');
  const hasDelivered = all.some(({ dequeues }) => dequeues.length > 0);
  const lost = mayBeDrained ? 0 : Math.max(0, missing.length - excuses);
  const fate = isDrained ? 'lost' : LOST_OR_STALE;
  const findings: Finding[] = [];
  const what = `${missing.length} acknowledged but never dequeued ${sampleOf(missing.map(({ input }) => input))}`;
  if (empty !== undefined && lost > 0) {
    const unheard = plural(excuses, 'unanswered dequeue');
    const excused = `at least ${lost} ${fate}: ${what}, and ${unheard} may have taken up to ${excuses} of them`;
    findings.push({
      // Unless the queue ended empty, the missing values break only linearizability: a weaker queue may report "empty" while a
      // value waits for its next delivery.
      breaks: isDrained ? KEEPING : ['strict-serializable'],
      symptom: fate,
      reason: excuses === 0 ? `${lost} ${fate}: ${what}` : excused,
      involved: [...missing.slice(0, 9), empty],
      culprit: missing[0],
    });
  } else if (missing.length > 0) {
    findings.push({
      // An order in which unanswered dequeues took the values is linearizable. It does not show that nothing was lost.
      doubts: hasFinalReads || mayBeDrained || !hasDelivered ? KEEPING : DELIVERING,
      unexamined: missing.length,
      reason: `${what}; the ${excuses} dequeues that got no response may have taken them`,
      remedy: REMEDIES.moreOperations,
    });
  }
  if (left.length > (isDrained ? missing.length : 0)) {
    const reason = `${left.length} acknowledged but never dequeued, and the queue was not emptied at the end`;
    findings.push({ doubts: hasFinalReads ? KEEPING : DELIVERING, unexamined: left.length, reason, remedy: REMEDIES.finalRead });
  }
  return { missing: missing.length, lost, fate, findings };
}

export function describeQueueOperation({ f, input, output, outcome }: Operation): string {
  return f === 'enqueue' ? `enqueue ${describeValue(input)}` : `${f} -> ${outcome === 'ok' ? describeValue(output) : '?'}`;
}
