// Queues of unique values, under each delivery guarantee.

import type { SimulatedCall, SimulatedClient } from '../interleave.ts';
import { answering, type AtSizeRow, OUTAGE_SHARE, type Script, scripted, type SimulatedLoad } from './row.ts';

interface Broker {
  /** Whether a value stays in the queue if its dequeue gets no answer. */
  readonly redelivers?: boolean;
  /** Chance that a value is dropped, and that it is stored twice. */
  readonly lossRate?: number;
  readonly repeatRate?: number;
}

function queue(
  { random, hasOutage, operations, clients }: SimulatedLoad,
  { redelivers = false, lossRate = 0, repeatRate = 0 }: Broker,
): Script {
  const mostUnanswered = hasOutage ? OUTAGE_SHARE * operations + clients : 0;
  const items: number[] = [];
  let fresh = 0;
  const enqueue = (): SimulatedCall => {
    const value = ++fresh;
    const apply = (): number => {
      if (!random.chance(lossRate)) items.push(value);
      if (random.chance(repeatRate)) items.push(value);
      return value;
    };
    return { f: 'enqueue', value, apply };
  };
  const dequeue: SimulatedCall = {
    f: 'dequeue',
    value: null,
    apply: () => items.shift() ?? null,
    ...(redelivers && { ifUnanswered: 'dropped' }),
  };
  const drain: SimulatedCall = { f: 'drain', value: null, apply: () => items.splice(0), isReliable: true };
  /** Enqueues a value that other clients cannot take, and returns it. */
  function* withhold(): Generator<SimulatedCall, unknown, unknown> {
    const call = enqueue();
    return yield answering(call, call.value);
  }
  return {
    *turn(): SimulatedClient {
      if (random.chance(0.5)) yield enqueue();
      else yield random.chance(0.002) ? drain : dequeue;
    },
    *end(): SimulatedClient {
      yield drain;
    },
    plants: {
      // Each unanswered dequeue may have taken one value, so more than that must be lost.
      *'lost values'(): SimulatedClient {
        for (let lost = 0; lost <= mostUnanswered; lost++) yield* withhold();
      },
      *duplicate(): SimulatedClient {
        const value = yield* withhold();
        yield answering(dequeue, value);
        yield answering(dequeue, value);
      },
      *'invented value'(): SimulatedClient {
        yield answering(dequeue, -1);
      },
      *'value from the future'(): SimulatedClient {
        const call = enqueue();
        yield answering(dequeue, call.value);
        yield answering(call, call.value);
      },
      *'wrongly empty'(): SimulatedClient {
        const value = yield* withhold();
        yield answering(dequeue, null);
        yield answering(dequeue, value);
      },
      *overtaking(): SimulatedClient {
        const first = yield* withhold();
        yield answering(dequeue, yield* withhold());
        yield answering(dequeue, first);
      },
    },
  };
}

const NEVER_ALLOWED = ['invented value', 'value from the future'];
const EXACTLY_ONCE = [...NEVER_ALLOWED, 'lost values', 'duplicate'];

export const QUEUE_ROWS: readonly AtSizeRow[] = [
  scripted({ model: 'queue', anomalies: [...EXACTLY_ONCE, 'wrongly empty'] }, (load) => queue(load, {})),
  scripted({ model: 'fifo-queue', anomalies: [...EXACTLY_ONCE, 'wrongly empty', 'overtaking'] }, (load) => queue(load, {})),
  scripted({ model: 'queue', consistency: 'exactly-once', anomalies: EXACTLY_ONCE }, (load) => queue(load, { redelivers: true })),
  scripted({ model: 'queue', consistency: 'at-least-once', anomalies: [...NEVER_ALLOWED, 'lost values'] }, (load) =>
    queue(load, { redelivers: true, repeatRate: 0.01 }),
  ),
  scripted({ model: 'queue', consistency: 'at-most-once', anomalies: [...NEVER_ALLOWED, 'duplicate'] }, (load) =>
    queue(load, { lossRate: 0.01 }),
  ),
];
