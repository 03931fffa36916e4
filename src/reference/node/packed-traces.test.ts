import { expect, test } from 'vitest';
import { toBinary } from '../../telemetry/binary-traceparent.ts';
import { DistributedContext } from '../../telemetry/context.ts';
import { SpanRecorder } from '../../telemetry/span-recorder.ts';
import type { TracedWork } from '../../telemetry/tracer.ts';
import { CallTrace } from '../rpc/call-trace.ts';
import { RequestTrace } from './request-trace.ts';
import { tracedNode, writeTo } from './testing/traced-node.ts';

const newCaller = () => toBinary(DistributedContext.root());

/** Work of every shape. No two steps have the same time. */
function everyKindOfWork(): TracedWork[] {
  const node = tracedNode();
  const { tracing, clock } = node;
  const inOrder = (...steps: (() => unknown)[]) => {
    for (const step of steps) {
      clock.advance(1);
      step();
    }
  };
  const write = writeTo(node, 7, DistributedContext.root(), 2);
  inOrder(
    () => node.append(7, 7, 3),
    write.commit,
    () => write.spans(),
  );
  writeTo(node, 8).spans('leadership-lost');
  new RequestTrace(tracing, newCaller(), 'https').end('fail', 'overloaded');
  const read = new RequestTrace(tracing, newCaller(), undefined);
  const times = read.enqueue('read', 5);
  inOrder(
    () => (times.drainedMs = tracing.now()),
    () => (times.readyMs = tracing.now()),
    () => read.waitForReader(),
    () => read.beginRead(),
    () => read.endRead(),
    () => read.end('ok', undefined),
  );
  for (const errors of [[undefined], ['not-leader', undefined], ['constraint']] as const) {
    const call = new CallTrace(tracing.tracer, newCaller(), 'select ?', true);
    for (const error of errors) {
      clock.advance(1);
      const attempt = Object.assign(call.beginAttempt(), { endpoint: 'n1:7401', frameRequests: 4 });
      inOrder(
        () => attempt.answered(),
        () => attempt.end(error),
      );
    }
    inOrder(() => call.end(errors.at(-1)));
  }
  inOrder(() => tracing.happened({ type: 'role', role: 'follower', term: 3, leader: 'n2' }));
  return node.work;
}

/** Replaces ids that differ in each drawing. An attempt's id stays, because the node has it. */
function drawingOf(work: TracedWork) {
  const spans = work.draw();
  const fresh = spans.filter(({ attributes }) => !('windtunnel.attempt' in attributes)).map(({ spanId }) => spanId);
  const nameOf = (id = '') => (fresh.includes(id) ? fresh.indexOf(id) : id);
  return spans.map((span) => ({ ...span, spanId: nameOf(span.spanId), parentSpanId: nameOf(span.parentSpanId) }));
}

test('work comes out of the recorder with the same spans, also where it replaced other work', () => {
  const recorder = new SpanRecorder(9);
  for (const older of everyKindOfWork()) recorder.add(older);
  const work = everyKindOfWork();
  for (const each of work) recorder.add(each);
  const taken = recorder.take(work.map(({ traceId }) => traceId));
  expect(taken.map(drawingOf)).toEqual(work.map(drawingOf));
  // Only the two unusual calls stayed on the heap.
  expect(taken.filter((each) => work.includes(each))).toHaveLength(2);
});

test('a write that failed does not show a commit that came after its end', () => {
  const node = tracedNode();
  const write = writeTo(node, 7);
  node.clock.advance(5);
  write.spans('leadership-lost');
  const recorder = new SpanRecorder(8);
  for (const work of node.work) recorder.add(work);
  node.clock.advance(5);
  write.commit();
  const spans = recorder.take([write.caller.traceId]).flatMap((work) => work.draw());
  expect(spans.at(-1)).toMatchObject({ name: 'raft.quorum', endMs: spans[0]?.endMs, error: 'leadership-lost' });
});

test('sampled work comes out as not sampled, so that followers do not export their part twice', () => {
  const node = tracedNode();
  const write = writeTo(node, 7, DistributedContext.root({ sampled: true }));
  write.spans();
  const recorder = new SpanRecorder(8);
  for (const work of node.work) recorder.add(work);
  expect(recorder.take([write.caller.traceId]).map(({ sampled }) => sampled)).toEqual([false]);
});
