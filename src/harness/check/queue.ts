// Checks a queue whose order does not matter, like Jepsen's total-queue: each value goes in and
// comes out once. In addition, an answer "empty" must have been true at some moment.

import { elementsOf } from '../history/value.ts';
import { describeValue, keyOf } from './model.ts';
import type { Operation } from './operation.ts';
import { HistoryStructureError } from './operation.ts';
import { type CheckerVerdict, contradicted } from './verdict.ts';

interface Item {
  readonly value: unknown;
  readonly enqueues: Operation[];
  readonly dequeues: Operation[];
}

/**
 * Checks `enqueue`, `dequeue` (nil if the queue was empty) and `drain` (all that was left).
 * @throws HistoryStructureError for other functions
 */
export function checkQueue(operations: readonly Operation[]): CheckerVerdict {
  const { all, empties, uncertain } = groupByItem(operations);
  const counts = {
    enqueued: all.reduce((sum, { enqueues }) => sum + enqueues.filter(({ outcome }) => outcome === 'ok').length, 0),
    dequeued: all.reduce((sum, { dequeues }) => sum + dequeues.length, 0),
    empty: empties.length,
  };
  const violated = (reason: string, involved: readonly Operation[]): CheckerVerdict => ({
    checker: 'queue',
    counts,
    ...contradicted(reason, involved.slice(0, 10), describeQueueOperation),
  });
  for (const { value, enqueues, dequeues } of all) {
    const what = describeValue(value);
    if (dequeues.length > enqueues.length) {
      const reason =
        enqueues.length === 0
          ? `${what} came out and never went in`
          : `${what} came out ${dequeues.length} times and went in ${enqueues.length} times`;
      return violated(reason, [...enqueues, ...dequeues]);
    }
    const byReturn = dequeues.toSorted((a, b) => a.returnedAt - b.returnedAt);
    const byCall = enqueues.toSorted((a, b) => a.calledAt - b.calledAt);
    const early = byReturn.find((dequeue, at) => (byCall[at] as Operation).calledAt > dequeue.returnedAt);
    if (early !== undefined) return violated(`${what} came out before it went in`, [early, ...enqueues]);
  }
  const lost = missedItems(all, empties, uncertain);
  if (lost !== undefined) {
    const { item, empty } = lost;
    return violated(`the queue was said to be empty while ${describeValue(item.value)} was in it`, [
      ...item.enqueues,
      ...item.dequeues,
      empty,
    ]);
  }
  if (counts.dequeued + counts.empty === 0)
    return { checker: 'queue', counts, verdict: 'unknown', reason: 'nothing was taken out' };
  return { checker: 'queue', counts, verdict: 'valid' };
}

/** Also collects the answers "empty", and counts the removals whose outcome is unknown. */
function groupByItem(operations: readonly Operation[]): { all: Item[]; empties: Operation[]; uncertain: number } {
  const items = new Map<unknown, Item>();
  const itemOf = (value: unknown) => {
    const item = items.get(keyOf(value)) ?? { value, enqueues: [], dequeues: [] };
    items.set(keyOf(value), item);
    return item;
  };
  const empties: Operation[] = [];
  let uncertain = 0;
  for (const operation of operations) {
    const { f, index, input, output, outcome } = operation;
    if (f === 'enqueue') {
      if (outcome !== 'fail') itemOf(input).enqueues.push(operation);
    } else if (f !== 'dequeue' && f !== 'drain') {
      throw new HistoryStructureError(index, `a queue has enqueue, dequeue and drain, not ${f}`);
    } else if (outcome === 'unknown') {
      // It may have removed a value that nobody will see again.
      uncertain++;
    } else if (outcome === 'ok') {
      const taken = f === 'drain' ? (elementsOf(output) ?? []) : output === null ? [] : [output];
      for (const value of taken) itemOf(value).dequeues.push(operation);
      if (f === 'drain' || output === null) empties.push(operation);
    }
  }
  return { all: [...items.values()], empties, uncertain };
}

/**
 * Finds an answer "empty" although the queue always had an item. An item is certainly there between
 * its enqueue's return and its dequeue's call. Ignores items that were enqueued twice.
 * @param uncertain number of dequeues with unknown outcome; each may have taken one item
 */
function missedItems(
  items: readonly Item[],
  empties: readonly Operation[],
  uncertain: number,
): { readonly item: Item; readonly empty: Operation } | undefined {
  const spans = items.flatMap((item) => {
    const [enqueue] = item.enqueues;
    if (item.enqueues.length !== 1 || enqueue?.outcome !== 'ok') return [];
    const [dequeue] = item.dequeues;
    return [{ item, from: enqueue.returnedAt, to: dequeue?.calledAt ?? Number.POSITIVE_INFINITY }];
  });
  spans.sort((a, b) => a.from - b.from);
  const never = spans.filter(({ to }) => to === Number.POSITIVE_INFINITY).length;
  const usable = never <= uncertain ? spans.filter(({ to }) => to < Number.POSITIVE_INFINITY) : spans;
  for (const empty of empties) {
    // A drain leaves the queue empty at its end. A dequeue may find it empty at any moment.
    let moment = empty.calledAt;
    let last: Item | undefined;
    for (const { item, from, to } of usable) {
      if (from > moment) break;
      // An item that this drain removed was in the queue until then.
      if (to <= moment || item.dequeues.includes(empty)) continue;
      moment = to;
      last = item;
    }
    if (last !== undefined && moment > empty.returnedAt) return { item: last, empty };
  }
  return undefined;
}

export function describeQueueOperation({ f, input, output, outcome }: Operation): string {
  return f === 'enqueue' ? `enqueue ${describeValue(input)}` : `${f} -> ${outcome === 'ok' ? describeValue(output) : '?'}`;
}
