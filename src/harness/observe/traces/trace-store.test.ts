import { describe, expect, test } from 'vitest';
import { spanOf, traceIdOf } from '../../../telemetry/testing/spans.ts';
import { type ReceivedSpan, receivedSpans } from './received-span.ts';
import { TraceStore } from './trace-store.ts';
import { addWrite, TraceBuilder } from '../../../../bench/traces/trace-builder.ts';

function write(seed: number) {
  const builder = new TraceBuilder(seed);
  const root = addWrite(builder, { mailbox: 1, append: 1, fsync: 1, peerNetwork: 1 });
  return { id: root.traceId, own: builder.spans };
}

describe('the store of traces', () => {
  test('keeps what is wanted, whether it came before or comes after', () => {
    const { id, own } = write(1);
    const store = new TraceStore();
    store.add(own.slice(0, 5));
    expect(store.spansOf(id)).toEqual([]);
    store.want([id]);
    store.add(own.slice(5));
    expect(store.spansOf(id)).toEqual(own);
    expect(store.counts).toEqual({ received: own.length, dropped: 0, unwanted: 0 });
  });

  test('counts a span once that was sent twice', () => {
    const { id, own } = write(1);
    const store = new TraceStore();
    store.want([id]);
    store.add(own);
    store.add(own);
    expect(store.spansOf(id)).toEqual(own);
    expect(store.size).toBe(own.length);
  });

  test('what is forgotten leaves nothing', () => {
    const [one, two] = [write(1), write(2)];
    const store = new TraceStore();
    store.want([one.id, two.id]);
    store.add([...one.own, ...two.own]);
    store.forget([one.id]);
    expect(store.spansOf(one.id)).toEqual([]);
    expect(store.spansOf(two.id)).toEqual(two.own);
    store.forget([two.id]);
    expect(store.size).toBe(0);
  });

  test('drops and counts what does not fit', () => {
    const { id, own } = write(1);
    for (const limits of [{ spans: 3 }, { spansOfOneTrace: 3 }]) {
      const store = new TraceStore(limits);
      store.want([id]);
      expect(store.add(own)).toBe(own.length - 3);
      expect(store.counts.dropped).toBe(own.length - 3);
      expect(store.spansOf(id)).toEqual(own.slice(0, 3));
    }
    const store = new TraceStore({ bytes: 3_000 });
    store.want([id]);
    const large = own.map((span) => ({ ...span, attributes: { text: 'x'.repeat(1_000) } }));
    expect(store.add(large)).toBe(own.length - 1);
  });

  test('of traces that nobody wants the oldest goes first, and memory stays bounded', () => {
    const store = new TraceStore({ waitingSpans: 100 });
    const writes = Array.from({ length: 50 }, (_, seed) => write(seed + 1));
    for (const { own } of writes) {
      store.add(own);
      expect(store.size).toBeLessThanOrEqual(100);
    }
    store.want(writes.map(({ id }) => id));
    const there = writes.map(({ id }) => store.spansOf(id).length > 0);
    const kept = Math.floor(100 / (writes[0]?.own.length ?? 1));
    expect(there).toEqual(writes.map((_, at) => at >= writes.length - kept));
    expect(store.counts.unwanted).toBe(writes.slice(0, -kept).reduce((sum, { own }) => sum + own.length, 0));
  });
});

test('a large resource counts against the memory of the spans that came with it', () => {
  const store = new TraceStore({ waitingBytes: 100_000 });
  const [span] = receivedSpans([spanOf({})], {}) as [ReceivedSpan];
  for (let at = 1; at <= 100; at++) store.add([{ ...span, traceId: traceIdOf(at), resource: { a: 'x'.repeat(10_000) } }]);
  expect(store.size).toBe(4);
});
