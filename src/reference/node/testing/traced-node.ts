// The tracing of a node without consensus. The test reports the events.

import { VirtualClock } from '../../../runtime/virtual-clock.ts';
import { toBinary } from '../../../telemetry/binary-traceparent.ts';
import { DistributedContext } from '../../../telemetry/context.ts';
import type { Span } from '../../../telemetry/span.ts';
import type { TraceParent } from '../../../telemetry/trace-context.ts';
import { type TracedWork, Tracer } from '../../../telemetry/tracer.ts';
import type { Message } from '../../raft/protocol.ts';
import { RaftTracing } from '../raft-tracing.ts';
import { RequestTrace } from '../request-trace.ts';

/** The clock stands still unless the test moves it. */
export function tracedNode({ id = 'n1', peers = ['n2', 'n3'], clock = new VirtualClock(1_000) } = {}) {
  const work: TracedWork[] = [];
  const tracer = new Tracer({ wallTime: () => clock.wallTime(), onWork: (each) => work.push(each), idleMs: () => clock.now() });
  const tracing = new RaftTracing(tracer, id, peers);
  tracing.happened({ type: 'role', role: 'leader', term: 2, leader: id });
  const append = (first: number, last: number, tookMs: number) => {
    const trace = tracing.appending(last - first + 1, last);
    clock.advance(tookMs);
    tracing.appended([trace], tookMs / 2_000, 512);
  };
  return { clock, tracing, append, work };
}

/** A write that waits in the mailbox and is then proposed. */
export function writeTo(
  { tracing, clock }: ReturnType<typeof tracedNode>,
  index: number,
  caller: TraceParent = DistributedContext.root(),
  waitMs = 0,
) {
  const request = new RequestTrace(tracing, toBinary(caller), undefined);
  const times = request.enqueue('write', 3);
  clock.advance(waitMs);
  times.drainedMs = tracing.now();
  times.index = index;
  return {
    caller,
    commit: () => (times.committedMs = tracing.now()),
    spans(error?: 'leadership-lost'): readonly Span[] {
      if (error === undefined) [times.appliedMs, times.appliedEntries] = [tracing.now(), 1];
      request.end(error === undefined ? 'ok' : 'info', error);
      return request.draw();
    },
  };
}

export function appendRequest(first: number, last: number): Message {
  const entries = Array.from({ length: last - first + 1 }, (_, at) => ({
    term: 2,
    index: first + at,
    kind: 'command' as const,
    data: new Uint8Array(),
  }));
  return {
    type: 'append-request',
    from: 'n1',
    to: 'n2',
    term: 2,
    previousIndex: first - 1,
    previousTerm: 2,
    entries,
    commitIndex: 0,
    round: 0,
  };
}

export function accepted(from: string, matchIndex: number): Message {
  return { type: 'append-response', from, to: 'n1', term: 2, round: 0, accepted: true, matchIndex };
}
