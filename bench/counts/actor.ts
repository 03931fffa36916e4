// How actors batch, take turns and restart.

import { ActorSystem, type ReplyTo } from '../../src/reference/actor/system.ts';
import { sleep } from '../../src/runtime/clock.ts';
import { settle } from '../../src/runtime/virtual-clock.ts';
import { runArrivals, type Trial } from '../../src/simulate/costs/virtual-time.ts';
import { countedBenchmark } from './counted-benchmark.ts';

const ASK = { timeoutMs: 60_000 };

const batchBehindDisk: Trial = async (clock) => {
  const operations = 500;
  let batches = 0;
  const actor = new ActorSystem({ clock }).spawn<ReplyTo<true>>(() => ({
    async receiveBatch(askers: readonly ReplyTo<true>[]) {
      batches++;
      await sleep(clock, 10);
      for (const asker of askers) asker.tell(true);
    },
  }));
  const totalMs = await runArrivals(clock, { operations, gapMs: 0.1 }, () => actor.ask<true>((replyTo) => replyTo, ASK));
  return { operations, counted: { batches, 'virtual ms': totalMs } };
};

/** An operation is a flood of messages. Too many turns of the event loop cost time, and too few starve I/O. */
const flood: Trial = async (clock) => {
  const messages = 5_000;
  const system = new ActorSystem({ clock });
  const counted = { 'event loop turns': 0, 'messages in the longest turn': 0, 'messages before another actor': 0 };
  const busy = system.spawn<number>(() => ({ receive: () => {} }));
  const handled = (): number => busy.statistics().processed;
  const other = system.spawn<number>(() => ({ receive: () => void (counted['messages before another actor'] = handled()) }));
  for (let message = 0; message < messages; message++) busy.tell(message);
  other.tell(0);
  for (let before = 0; before < messages && counted['event loop turns'] <= messages; before = handled()) {
    await settle();
    counted['event loop turns']++;
    counted['messages in the longest turn'] = Math.max(counted['messages in the longest turn'], handled() - before);
  }
  return { operations: 1, counted };
};

const restarts: Trial = async (clock) => {
  const operations = 100;
  const counted = { instances: 0, failures: 0 };
  const actor = new ActorSystem({ clock }).spawn<{ readonly index: number; readonly replyTo: ReplyTo<true> }>(() => {
    counted.instances++;
    return {
      receive({ index, replyTo }) {
        if (index % 25 === 0) throw new Error('a bad message');
        replyTo.tell(true);
      },
    };
  });
  const totalMs = await runArrivals(clock, { operations, gapMs: 20 }, (index) =>
    actor.ask<true>((replyTo) => ({ index, replyTo }), ASK).catch(() => counted.failures++),
  );
  return { operations, counted: { ...counted, 'virtual ms': totalMs } };
};

export const ACTOR_COUNTS = [
  countedBenchmark({ name: 'batch-behind-disk' }, batchBehindDisk),
  countedBenchmark({ name: 'flood' }, flood),
  countedBenchmark({ name: 'restarts' }, restarts),
];
