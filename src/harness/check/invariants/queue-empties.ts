// Finds a response "empty" of a queue that held a value during the whole call.

import { describeValue } from '../models/model.ts';
import type { Operation } from '../operation.ts';
import type { Finding } from '../verdict.ts';
import type { GroupedQueue, QueueItem } from './queue-items.ts';

/** A time in which the queue certainly holds a copy of a value: from an enqueue's return to a removal's call. */
interface Stay {
  readonly item: QueueItem;
  readonly enqueue: Operation;
  readonly removal: Operation | undefined;
}

const endOf = ({ removal }: Stay): number => callOf(removal);

/** For unique values, every response that this accepts is possible. */
export function findFalseEmpty(grouped: GroupedQueue): Finding[] {
  const stays = listStays(grouped);
  const drainedFrom = findDrainStarts(grouped);
  let first = 0;
  for (const empty of grouped.empties) {
    while (stays[first] !== undefined && endOf(stays[first] as Stay) <= empty.calledAt) first++;
    // A dequeue may find the queue empty at any moment of its call, and a drain at any moment after it has taken its values.
    let moment = Math.max(empty.calledAt, drainedFrom.get(empty) ?? 0);
    let last: Stay | undefined;
    for (let at = first, stay = stays[at]; stay !== undefined && stay.enqueue.returnedAt <= moment; stay = stays[++at]) {
      if (moment > empty.returnedAt) break;
      if (endOf(stay) <= moment) continue;
      moment = endOf(stay);
      last = stay;
    }
    if (last === undefined || moment <= empty.returnedAt) continue;
    const reason = `a dequeue found the queue empty while ${describeValue(last.item.value)} was in it`;
    return [{ breaks: ['strict-serializable'], reason, involved: [last.enqueue, last.removal ?? [], empty].flat() }];
  }
  return [];
}

/**
 * Returns the stays, in the order of their beginnings. The copy of a value that arrived first gets the first of its dequeues.
 * Values that nobody saw again share the unanswered removals in the same way.
 */
function listStays({ all, unanswered }: GroupedQueue): Stay[] {
  const stays: Stay[] = [];
  for (const item of all) {
    if (item.hidesCopies) continue;
    const { enqueues, dequeues } = item;
    // Unanswered removals may have taken as many copies of a repeated value as never came out. The others then leave sooner.
    const surplus = enqueues.length > 1 ? enqueues.length - dequeues.length : 0;
    const acknowledged = enqueues.filter(({ outcome }) => outcome === 'ok').sort((a, b) => a.returnedAt - b.returnedAt);
    for (const [at, enqueue] of acknowledged.entries()) {
      const sooner = at < surplus ? unanswered[0] : later(unanswered[0], dequeues[at - Math.max(0, surplus)]);
      stays.push({ item, enqueue, removal: earlier(dequeues[at], sooner) });
    }
  }
  stays.sort((a, b) => a.enqueue.returnedAt - b.enqueue.returnedAt);
  const drain = unanswered.find(({ f }) => f === 'drain');
  let excused = 0;
  return stays.map((stay) => (stay.removal === undefined ? { ...stay, removal: earlier(drain, unanswered[excused++]) } : stay));
}

type Removal = Operation | undefined;

const callOf = (removal: Removal): number => removal?.calledAt ?? Number.POSITIVE_INFINITY;
const earlier = (a: Removal, b: Removal): Removal => (callOf(a) <= callOf(b) ? a : b);
const later = (a: Removal, b: Removal): Removal => (callOf(a) >= callOf(b) ? a : b);

/** Returns, for each drain, the position from which on it can have taken all its values. */
function findDrainStarts({ all }: GroupedQueue): Map<Operation, number> {
  const starts = new Map<Operation, number>();
  for (const { enqueues, dequeues } of all) {
    const calledAt = enqueues[0]?.calledAt ?? 0;
    for (const each of dequeues) if (each.f === 'drain') starts.set(each, Math.max(starts.get(each) ?? 0, calledAt));
  }
  return starts;
}
