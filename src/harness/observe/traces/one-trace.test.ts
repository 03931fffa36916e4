// One write must be one trace, and Jaeger must show what it waited for. Client, leader, follower
// and harness run in virtual time.

import { expect, test } from 'vitest';
import { VirtualClock } from '../../../runtime/virtual-clock.ts';
import { fromBinary } from '../../../telemetry/binary-traceparent.ts';
import { outgoingSpan, readableSpan, resourceOf } from '../../../telemetry/readable-span.ts';
import type { Span } from '../../../telemetry/span.ts';
import { type TracedWork, Tracer } from '../../../telemetry/tracer.ts';
import { CallTrace } from '../../../reference/rpc/call-trace.ts';
import { accepted, appendRequest, tracedNode, writeTo } from '../../../reference/node/testing/traced-node.ts';
import { OperationIds } from '../../load/users/operation-ids.ts';
import { operationSpans } from '../../load/users/operation-spans.ts';
import { type JaegerSpan, jaegerPath } from './testing/jaeger-path.ts';

/** The fraction of a microsecond is lost on the way to Jaeger. */
const START_MS = 1_797_000_000_000.4375;

function jaegerSpan(span: Span): JaegerSpan {
  const { startTime, duration, spanContext, parentSpanContext } = readableSpan(outgoingSpan(span, resourceOf({})));
  const us = ([seconds, nanoseconds]: readonly [number, number]) => seconds * 1e6 + Math.floor(nanoseconds / 1_000);
  const fromUs = us(startTime);
  return { spanId: spanContext().spanId, parentSpanId: parentSpanContext?.spanId, fromUs, toUs: fromUs + us(duration) };
}

/** A write that waits for follower n2. The third node gets it long after the end. */
function spansOfWrite(): Span[] {
  const clock = new VirtualClock(START_MS);
  const leader = tracedNode({ clock });
  const follower = tracedNode({ id: 'n2', peers: ['n1', 'n3'], clock });
  const client: TracedWork[] = [];
  const tracer = new Tracer({ wallTime: () => clock.wallTime(), onWork: (work) => client.push(work) });
  const ids = new OperationIds('0123456789abcdef0123456789abcdef', 0);
  const number = ids.begin();

  clock.advance(2);
  const call = new CallTrace(tracer, ids.contextOf(number, false), 'INSERT INTO registers VALUES (?, ?)', true);
  const attempt = call.beginAttempt();
  attempt.endpoint = '127.0.0.1:7401';
  clock.advance(1);
  const write = writeTo(leader, 7, fromBinary(attempt.context), 1);
  for (const peer of ['n2', 'n3']) leader.tracing.sending(peer, [appendRequest(7, 7)]);
  const own = leader.tracing.appending(1, 7);
  clock.advance(1);
  follower.append(7, 7, 4);
  leader.tracing.appended([own], 0.001, 64);
  clock.advance(1);
  leader.tracing.received(accepted('n2', 7));
  write.commit();
  clock.advance(2);
  const served = write.spans();
  clock.advance(1);
  attempt.answered();
  attempt.end(undefined);
  call.end(undefined);
  clock.advance(20);
  leader.tracing.received(accepted('n3', 7));
  follower.tracing.requested(leader.tracing.takeRequests().get('n2') ?? []);

  const operation = { load: 'registers', operation: 'write', outcome: 'ok', code: undefined } as const;
  const root = operationSpans(
    ids.traceIdOf(number),
    { ...operation, scheduledMs: 0, sentMs: 2, atMs: 13 },
    { run: 'r', scenario: 's', startedWallMs: START_MS, phase: 'baseline', faults: [] },
  );
  return [...root, ...[...client, ...follower.work].flatMap((work) => work.draw()), ...served];
}

test('a write is one trace with one root', () => {
  const spans = spansOfWrite();
  const ids = new Set(spans.map(({ spanId }) => spanId));
  expect(ids.size).toBe(spans.length);
  expect(new Set(spans.map(({ traceId }) => traceId)).size).toBe(1);
  expect(spans.filter(({ parentSpanId }) => parentSpanId === undefined).map(({ name }) => name)).toEqual(['write registers']);
  expect(spans.filter(({ parentSpanId }) => parentSpanId !== undefined && !ids.has(parentSpanId))).toEqual([]);
});

test("Jaeger's critical path has every wait of it, and not the node that nobody waited for", () => {
  const spans = spansOfWrite();
  const nameOf = new Map(
    spans.map((span) => [span.spanId, `${span.name} ${span.attributes['windtunnel.node.id'] ?? ''}`.trim()]),
  );
  const path = jaegerPath(spans.map(jaegerSpan))
    .map(({ spanId, fromUs, toUs }) => [nameOf.get(spanId), Math.round((toUs - fromUs) / 1_000)] as const)
    .filter(([, ms]) => ms > 0);
  expect(path.toReversed()).toEqual([
    ['write registers', 2],
    ['windtunnel.v1.QueryService/ExecuteQuery', 1],
    ['raft.mailbox n1', 1],
    ['raft.replicate n1', 1],
    ['raft.append n2', 2],
    ['raft.fsync n2', 2],
    ['raft.replicate n1', 1],
    ['store.apply', 2],
    ['windtunnel.v1.QueryService/ExecuteQuery', 1],
  ]);
});
