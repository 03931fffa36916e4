import { expect, test } from 'vitest';
import { addWrite, EPOCH_MS, TraceBuilder } from '../../../../bench/traces/trace-builder.ts';
import { retryPauses, sampledWait } from '../../../telemetry/wait-span.ts';
import type { ReceivedSpan } from './received-span.ts';
import { ServiceTrace } from './testing/service-trace.ts';
import { waitSpans } from './wait-spans.ts';

const describe = ({ name, startMs, endMs }: Pick<ReceivedSpan, 'name' | 'startMs' | 'endMs'>): string =>
  `${name} ${Math.round(startMs - EPOCH_MS)}-${Math.round(endMs - EPOCH_MS)}`;

function slowWrite(skewMs: Record<string, number> = {}): readonly ReceivedSpan[] {
  const builder = new TraceBuilder(1, skewMs);
  const times = { generatorWait: 56, failedAttempt: 5, pause: 7, network: 4, fsync: 2, peerNetwork: 6, peerFsync: 8, other: 0.2 };
  return builder.assemble(addWrite(builder, times)).spans;
}

test('every wait of a write gets a span with its cause, below the span that waited', () => {
  const spans = slowWrite();
  const waits = waitSpans(spans, false);
  const parentOf = (wait: ReceivedSpan) => spans.find(({ spanId }) => spanId === wait.parentSpanId);
  expect(waits.map((wait) => `${wait.name} ${Math.round(wait.endMs - wait.startMs)} in ${parentOf(wait)?.name}`)).toEqual([
    'wait: generator wait 56 in write registers',
    'wait: retry pause 7 in INSERT registers',
    'wait: network 2 in windtunnel.v1.QueryService/ExecuteQuery',
    'wait: peer network 3 in raft.replicate',
    'wait: peer network 3 in raft.replicate',
    'wait: network 2 in windtunnel.v1.QueryService/ExecuteQuery',
  ]);
  for (const { attributes } of waits) expect(attributes['windtunnel.wait.cause']).toMatch(/^The .{20,}\.$/);
});

test('a wait lies inside its parent, also on a node whose clock is wrong', () => {
  const spans = slowWrite({ n1: 5_000, n2: -3_000 });
  const waits = waitSpans(spans, false);
  // A wrong clock hides how the two ways share a round trip, so each has one wait.
  expect(waits).toHaveLength(4);
  for (const wait of waits) {
    const parent = spans.find(({ spanId }) => spanId === wait.parentSpanId);
    expect(wait.startMs).toBeGreaterThanOrEqual(Number(parent?.startMs));
    expect(wait.endMs).toBeLessThanOrEqual(Number(parent?.endMs) + 0.001);
    expect(wait.instance).toBe(parent?.instance);
  }
});

test('in a trace that was exported before, waits are children of the root, whose id is the same there', () => {
  const spans = slowWrite();
  const waits = waitSpans(spans, true);
  expect(new Set(waits.map(({ name }) => name))).toEqual(new Set(['wait: network', 'wait: peer network']));
  expect(waits.map(({ parentSpanId }) => parentSpanId)).toEqual(Array.from({ length: 4 }, () => spans[0]?.spanId));
});

test("the waits around a service name the fault, and the service's own work is no wait", () => {
  const built = new ServiceTrace(100);
  Object.assign(built.root.attributes, { 'windtunnel.fault': 'pause api' });
  built.add(built.serve(60, 90), 'client', 'api: SELECT', [70, 75]);
  const waits = waitSpans(built.trace.spans, false);
  expect(waits.map(describe)).toEqual(['wait: api: waiting in front 0-60', 'wait: api: answer on its way 90-100']);
  expect(waits).toMatchObject(waits.map(() => ({ service: 'windtunnel', attributes: { 'windtunnel.fault': 'pause api' } })));
});

test('think time is told from a wait', () => {
  const builder = new TraceBuilder();
  const attributes = { 'windtunnel.paused_ms': 1_000, 'windtunnel.late_ms': 3 };
  const root = builder.add('load.operation', '1', 0, 1_025, undefined, { attributes });
  for (const fromMs of [3, 1_015]) builder.add('http.request', '1', fromMs, fromMs + 10, root);
  expect(waitSpans(builder.spans, false).map(describe)).toEqual([
    'wait: generator wait 0-3',
    'wait: think time 13-1013',
    'wait: other 1013-1015',
  ]);
});

test('a trace without gaps, or without its root, gets no wait', () => {
  expect(waitSpans(new ServiceTrace(100).trace.spans, false)).toEqual([]);
  expect(waitSpans(slowWrite().slice(1), false)).toEqual([]);
});

test('a sampled operation gets the wait before it was sent, unless that is mere overhead', () => {
  const { root } = new ServiceTrace(75);
  expect(sampledWait('generator wait', root, root.startMs, root.startMs + 56).map(describe)).toEqual([
    'wait: generator wait 0-56',
  ]);
  expect(sampledWait('generator wait', root, root.startMs, root.startMs + 0.5)).toEqual([]);
});

test('a sampled call gets the same pauses between its attempts as a kept one', () => {
  const spans = slowWrite();
  const kept = waitSpans(spans, false).filter(({ name }) => name === 'wait: retry pause');
  expect(retryPauses(spans).map(describe)).toEqual(['wait: retry pause 61-68']);
  expect(retryPauses(spans)).toMatchObject(kept.map(({ parentSpanId, attributes }) => ({ parentSpanId, attributes })));
});
