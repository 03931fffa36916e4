// Checks a queue, in any order or first in, first out. Unique values need no search. Repeated values need a right guess at which
// copy each dequeue took, or else a search.

import type { SearchLimits } from '../deadline.ts';
import { describeValue } from '../models/model.ts';
import type { Operation } from '../operation.ts';
import { REMEDIES } from '../remedies.ts';
import type { CheckerVerdict, Finding } from '../verdict.ts';
import { findOvertaking } from './fifo-queue.ts';
import { GUESSED_MOMENTS, numberCopies } from './queue-copies.ts';
import { type QueueOrder, searchOrder } from './queue-search.ts';
import { groupByItem, type GroupedQueue } from './queue-items.ts';
import { judgeQueue, type QueuePromise } from './queue.ts';

const STRICT = 'strict-serializable';

/**
 * Checks `enqueue`, `dequeue` (nil if the queue was empty) and `drain` (all that was left, in its order unless it is a set).
 * @throws HistoryStructureError for other functions
 */
export async function checkQueue(
  operations: readonly Operation[],
  promise: QueuePromise,
  order: QueueOrder,
  limits: SearchLimits = {},
): Promise<CheckerVerdict> {
  const grouped = groupByItem(operations);
  const judge = (more: readonly Finding[]): CheckerVerdict => {
    const verdict = judgeQueue(grouped, promise, more);
    return order === 'fifo' ? { ...verdict, checker: 'fifo-queue' } : verdict;
  };
  const plain = judge([]);
  if (plain.verdict === 'violated') return plain;
  const overtaking = order === 'fifo' ? findOvertaking(operations) : undefined;
  if (overtaking !== undefined)
    return judge([
      { breaks: [STRICT], reason: 'a value was dequeued before one that had been enqueued earlier', involved: overtaking },
    ]);
  const repeated = grouped.all.find(({ enqueues }) => enqueues.length > 1);
  if (repeated === undefined || grouped.all.some(({ hidesCopies }) => hidesCopies)) return plain;
  if (isRightByGuess(operations, grouped, order)) return plain;
  // Only linearizability depends on the copies, so a weaker promise is not worth a search.
  const search = promise === STRICT ? await searchOrder(operations, order, limits) : undefined;
  if (search?.outcome === 'found') return plain;
  if (search?.outcome === 'impossible')
    return judge([{ breaks: [STRICT], reason: 'these operations cannot be put in any order', involved: search.witness }]);
  const reason = `${describeValue(repeated.value)} was enqueued more than once, and the search for an order of the copies gave up`;
  return judge([{ doubts: [STRICT], unexamined: operations.length, reason, remedy: REMEDIES.uniqueValues }]);
}

function isRightByGuess(operations: readonly Operation[], grouped: GroupedQueue, order: QueueOrder): boolean {
  // Without an order and without a response "empty", the counts of each value decide.
  if (order === 'any' && grouped.empties.length === 0) return true;
  return GUESSED_MOMENTS.some((share) => {
    const unique = numberCopies(operations, grouped, share);
    if (judgeQueue(groupByItem(unique), STRICT).verdict === 'violated') return false;
    return order === 'any' || findOvertaking(unique) === undefined;
  });
}
