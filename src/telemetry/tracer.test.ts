// The tracer, and the parts that keep and send its spans.

import * as conventions from '@opentelemetry/semantic-conventions';
import { expect, test } from 'vitest';
import { Random } from '../runtime/random.ts';
import { VirtualClock } from '../runtime/virtual-clock.ts';
import { assert } from '../runtime/assert.ts';
import { SPANS } from './catalogue.ts';
import { outgoingSpan, readableSpan, resourceOf, type SpanExporter } from './readable-span.ts';
import { SpanExport } from './span-export.ts';
import { SpanRecorder } from './span-recorder.ts';
import { spanIdOf, spanOf, traceIdOf } from './testing/spans.ts';
import { seededIds } from './trace-ids.ts';
import { Drawing, type TracedWork, Tracer } from './tracer.ts';

test('attributes of spans are those of OpenTelemetry that are stable, or our own', () => {
  const stable = new Set<unknown>(
    Object.entries(conventions).flatMap(([name, value]) => (name.startsWith('ATTR_') ? [value] : [])),
  );
  for (const [name, { help, attributes }] of Object.entries(SPANS)) {
    expect(name).toMatch(/^[a-z]+(\.[a-z-]+)+$/);
    expect(help).toMatch(/^[A-Z].*\.$/);
    for (const attribute of Object.keys(attributes))
      expect(stable.has(attribute) || /^windtunnel(\.[a-z_]+)+$/.test(attribute), attribute).toBe(true);
  }
});

test('a tracer hands on what has ended; nobody makes spans of it yet', () => {
  const told: TracedWork[] = [];
  const tracer = new Tracer({ wallTime: () => 5, onWork: (work) => told.push(work) });
  const work = { traceId: traceIdOf(1), sampled: true, draw: () => assert(false, 'nobody asked') as never };
  tracer.ended(work);
  expect(told).toEqual([work]);
  expect(tracer.now()).toBe(5);
});

test('spans are drawn with their place in the trace, a name and their error', () => {
  const drawing = new Drawing({ traceId: traceIdOf(7), random: true }, seededIds(new Random(1)));
  const parent = drawing.add('retry.attempt', spanIdOf(9), {
    name: 'shop.Cart/Add',
    startMs: 1_000,
    endMs: 1_005,
    attributes: { 'windtunnel.attempt': 1, 'server.address': undefined },
    error: 'connection-lost',
  });
  drawing.add('pool.acquire', parent, { spanId: spanIdOf(3), startMs: 1_008, endMs: 1_003 });
  expect(drawing.spans).toMatchObject([
    {
      name: 'shop.Cart/Add',
      kind: 'client',
      traceId: traceIdOf(7),
      spanId: parent,
      parentSpanId: spanIdOf(9),
      attributes: { 'windtunnel.attempt': 1, 'error.type': 'connection-lost' },
      error: 'connection-lost',
    },
    { name: 'pool.acquire', kind: 'internal', spanId: spanIdOf(3), parentSpanId: parent, error: undefined },
  ]);
  expect(Object.keys(drawing.spans[0]?.attributes ?? {})).toEqual(['windtunnel.attempt', 'error.type']);
  // A span must not end before it begins.
  expect(drawing.spans[1]?.endMs).toBe(drawing.spans[1]?.startMs);
});

test.each([0, 0.0002, 0.0005, 0.001, 0.4999])(
  'of spans that follow one another at %d ms, the first ends before the second begins',
  (ms) => {
    // Jaeger counts in microseconds.
    const drawing = new Drawing({ traceId: traceIdOf(1), random: true });
    const EPOCH_MS = 1_797_000_000_000;
    for (const [from, to] of [
      [0, 1 + ms],
      [1 + ms, 2],
    ] as const)
      drawing.add('pool.acquire', undefined, { startMs: EPOCH_MS + from, endMs: EPOCH_MS + to });
    const [first, second] = drawing.spans.map((span) => readableSpan(outgoingSpan(span, resourceOf({}))));
    const us = ([seconds, nanoseconds]: readonly [number, number]) => (seconds % 1_000) * 1e6 + Math.floor(nanoseconds / 1_000);
    expect(us(second?.startTime ?? [0, 0]) - us(first?.endTime ?? [0, 0])).toBe(1);
  },
);

function workOf(trace: number, span: number, onDraw = () => {}): TracedWork {
  return {
    traceId: traceIdOf(trace),
    sampled: false,
    draw() {
      onDraw();
      return [spanOf({ traceId: traceIdOf(trace), spanId: spanIdOf(span) })];
    },
  };
}

test('a recorder gives out what it has of some traces, oldest first and once, and makes no span', () => {
  let drawn = 0;
  const recorder = new SpanRecorder(8);
  const add = (trace: number, span: number) => recorder.add(workOf(trace, span, () => drawn++));
  const take = (...traces: number[]) => recorder.take(traces.map(traceIdOf)).flatMap((work) => work.draw());
  for (let span = 1; span <= 6; span++) add(span % 2, span);
  const found = recorder.take([traceIdOf(1)]);
  expect(drawn).toBe(0);
  expect(found.flatMap((work) => work.draw()).map(({ spanId }) => spanId)).toEqual([1, 3, 5].map(spanIdOf));
  expect(take(1)).toEqual([]);
  // The oldest are dropped first.
  for (let span = 7; span <= 12; span++) add(1, span);
  expect(take(0, 1).map(({ spanId }) => spanId)).toEqual([6, 7, 8, 9, 10, 11, 12].map(spanIdOf));
});

/** Exports batches only when the test says so. */
function heldExporter() {
  const batches: string[][] = [];
  const waiting: ((error?: Error) => void)[] = [];
  const exporter: SpanExporter = {
    export(spans, done) {
      batches.push(spans.map(({ span }) => span.spanId));
      waiting.push((error) => done(error ? { code: 1, error } : { code: 0 }));
    },
    shutdown: () => Promise.resolve(),
  };
  const settle = (failure?: Error) => {
    waiting.shift()?.(failure);
    return new Promise(setImmediate);
  };
  return { exporter, batches, settle };
}

test('an export sends batches one after another, and counts what has no room or does not arrive', async () => {
  const clock = new VirtualClock();
  const { exporter, batches, settle } = heldExporter();
  const spans = Array.from({ length: 12 }, (_, at) => spanOf({ spanId: spanIdOf(at + 1) }));
  const sender = new SpanExport({ exporter, resource: {}, mostWaiting: 7, batch: 3, everyMs: 100, clock });
  sender.add(spans.slice(0, 2));
  expect(batches).toEqual([]);
  // A full batch does not wait.
  sender.add(spans.slice(2, 5));
  expect(batches).toEqual([[1, 2, 3].map(spanIdOf)]);
  sender.add(spans.slice(5));
  expect(sender.counts).toMatchObject({ exported: 0, dropped: 2, problem: 'more than 7 spans were waiting to be exported' });
  await settle();
  await settle(new Error('refused'));
  expect(sender.counts).toEqual({ exported: 3, dropped: 5, problem: 'refused' });
  await settle();
  await settle();
  expect(batches.map((batch) => batch.length)).toEqual([3, 3, 3, 1]);
  expect(sender.counts).toMatchObject({ exported: 7, dropped: 5 });
});

test('all spans of an export share one resource: exporters repeat it for each that is another object', async () => {
  const clock = new VirtualClock();
  const resources: unknown[] = [];
  const exporter: SpanExporter = {
    export(spans, done) {
      resources.push(...spans.map(({ resource }) => resource));
      done({ code: 0 });
    },
    shutdown: () => Promise.resolve(),
  };
  const sender = new SpanExport({ exporter, resource: { 'service.name': 'a' }, batch: 2, clock });
  sender.add([1, 2, 3].map((number) => spanOf({ spanId: spanIdOf(number) })));
  await sender.flush();
  expect(resources).toHaveLength(3);
  expect(new Set(resources).size).toBe(1);
});

test('an export that is closed sends what waits, and gives up what does not go in time', async () => {
  const clock = new VirtualClock();
  const { exporter, batches, settle } = heldExporter();
  const sender = new SpanExport({ exporter, resource: {}, batch: 2, clock });
  sender.add([1, 2, 3].map((number) => spanOf({ spanId: spanIdOf(number) })));
  const closed = sender.close(1_000);
  await settle();
  await clock.advanceAsync(1_000);
  await closed;
  expect(batches).toHaveLength(2);
  // The second batch is still being sent, but nobody waits for its result.
  const counts = { exported: 2, dropped: 1, problem: 'not sent within 1000 ms' };
  expect(sender.counts).toEqual(counts);
  await settle();
  expect(sender.counts).toEqual(counts);
});
