// Searches an order of a history that a queue allows. A drain counts as a row of dequeues, of which the last finds the queue empty.
// Other operations may take effect between them.

import { sum } from '../../../runtime/sum.ts';
import type { SearchLimits } from '../deadline.ts';
import { checkLinearizability } from '../linearizability/linearizability.ts';
import type { SearchOutcome } from '../conclude.ts';
import { keyOf, type Model } from '../models/model.ts';
import { objectModel, roleOfChange } from '../models/object-model.ts';
import type { Operation } from '../operation.ts';
import { takenBy } from './queue-items.ts';
import { describeQueueOperation } from './queue.ts';

/** The search copies the queue for every step. This limit on the values that it copies keeps its memory below a gigabyte. */
const MAX_COPIED = 50_000_000;
/** Steps that the search gets. A right history of a few clients needs some ten for each operation. */
const MIN_STEPS = 200_000;
const STEPS_PER_OPERATION = 50;
/** Limit on the dequeues that stand for unanswered drains. */
const MAX_UNSEEN = 2_000;

export type QueueOrder = 'any' | 'fifo';

export type OrderSearch =
  | { readonly outcome: Exclude<SearchOutcome, 'impossible'> }
  | { readonly outcome: 'impossible'; readonly witness: readonly Operation[] };

/** The `input` of one dequeue of a drain. */
interface DrainStep {
  /** The index of the drain. */
  readonly drain: number;
  /** The number of values that the drain has taken before. Null if its result has no order. */
  readonly place: number | null;
}

interface Queue {
  readonly items: readonly string[];
  /** Number of unanswered dequeues whose value is still to be chosen. Only in a queue without an order. */
  readonly owed: number;
  /** The number of values that each drain has taken. */
  readonly taken: Readonly<Record<number, number>>;
}

export async function searchOrder(
  operations: readonly Operation[],
  order: QueueOrder,
  limits: SearchLimits,
): Promise<OrderSearch> {
  const unseen = sum(operations, (each) => {
    if (each.f === 'enqueue') return each.outcome === 'fail' ? 0 : 1;
    return each.outcome === 'ok' ? -takenBy(each).length : 0;
  });
  const unansweredDrains = operations.filter(({ f, outcome }) => f === 'drain' && outcome === 'unknown');
  if (unansweredDrains.length * unseen > MAX_UNSEEN) return { outcome: 'gave up' };
  const steps = operations.flatMap((operation) => (operation.f === 'drain' ? splitDrain(operation, unseen, order) : operation));
  const maxSteps = Math.min(MIN_STEPS + STEPS_PER_OPERATION * steps.length, Math.ceil(MAX_COPIED / estimateBacklog(steps)));
  const result = await checkLinearizability(steps, { maxSteps, ...limits, model: queueModel(order) });
  if (result.verdict !== 'violated') return { outcome: result.verdict === 'valid' ? 'found' : 'gave up' };
  const involved = new Set(result.explanation.witness.map(({ operation }) => operation.index));
  return { outcome: 'impossible', witness: operations.filter(({ index }) => involved.has(index)) };
}

/** Returns about the most values that the queue held, and at least 1. */
function estimateBacklog(steps: readonly Operation[]): number {
  let length = 0;
  let longest = 1;
  for (const { f, outcome, output } of steps) {
    if (f === 'enqueue' && outcome !== 'fail') length++;
    else if (outcome === 'ok' && output !== null) length--;
    longest = Math.max(longest, length);
  }
  return longest;
}

/** @param unseen the number of values that no response shows. A drain without a response may have taken all of them. */
function splitDrain(drain: Operation, unseen: number, order: QueueOrder): Operation[] {
  if (drain.outcome === 'fail') return [];
  if (drain.outcome === 'unknown') return Array.from({ length: unseen }, () => ({ ...drain, f: 'dequeue' }));
  const values = takenBy(drain);
  const toStep = (output: unknown, place: number | null): Operation => {
    const input: DrainStep = { drain: drain.index, place };
    return { ...drain, input, output };
  };
  const isOrdered = order === 'fifo' && Array.isArray(drain.output);
  return [...values.map((value, place) => toStep(value, isOrdered ? place : null)), toStep(null, values.length)];
}

function queueModel(order: QueueOrder): Model {
  return objectModel<Queue>({
    name: 'queue',
    initial: { items: [], owed: 0, taken: {} },
    role: roleOfChange,
    observes: ({ f, outcome, output }) => order === 'fifo' && f === 'dequeue' && outcome === 'ok' && output === null,
    step(queue, operation) {
      if (operation.f !== 'enqueue') return countInDrain(take(queue, operation, order), operation);
      const items = [...queue.items, JSON.stringify(keyOf(operation.input))];
      return { ...queue, items: order === 'any' ? items.sort() : items };
    },
    describe: describeQueueOperation,
  });
}

function take(queue: Queue, { output, outcome }: Operation, order: QueueOrder): Queue | undefined {
  const { items, owed } = queue;
  if (outcome !== 'ok') {
    if (order === 'fifo') return { ...queue, items: items.slice(1) };
    return owed < items.length ? { ...queue, owed: owed + 1 } : queue;
  }
  if (output === null) return items.length <= owed ? { ...queue, items: [], owed: owed - items.length } : undefined;
  const at = items.indexOf(JSON.stringify(keyOf(output)));
  return at < 0 || (order === 'fifo' && at > 0) ? undefined : { ...queue, items: items.toSpliced(at, 1) };
}

/** Keeps the dequeues of a drain in their order. */
function countInDrain(queue: Queue | undefined, { f, input, output }: Operation): Queue | undefined {
  if (queue === undefined || f !== 'drain') return queue;
  const { drain, place } = input as DrainStep;
  const { [drain]: count = 0, ...others } = queue.taken;
  if (place !== null && place !== count) return undefined;
  return { ...queue, taken: output === null ? others : { ...others, [drain]: count + 1 } };
}
