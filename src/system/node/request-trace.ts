// The steps of one request at the node that received it. Spans are made from them when somebody
// wants the trace.

import type { DistributedContext } from '../../telemetry/context.ts';
import type { Span } from '../../telemetry/span.ts';
import { Drawing, type TracedWork } from '../../telemetry/tracer.ts';
import { EXECUTE, rpcStatusOf } from '../rpc/call-trace.ts';
import type { ErrorCode } from '../rpc/errors.ts';
import { httpStatusOf } from './http-status.ts';
import type { Here, RaftTracing } from './raft-tracing.ts';

/** The steps of a request in consensus, timed by `Tracer.now`. Steps not reached are absent. */
export interface RequestTimes {
  readonly kind: 'read' | 'write';
  /** `depth` is the number of messages before it in the mailbox. */
  readonly arrivedMs: number;
  readonly depth: number;
  drainedMs?: number;
  /** Index of a proposed write. */
  index?: number;
  committedMs?: number;
  appliedMs?: number;
  /** Entries in the same transaction. */
  appliedEntries?: number;
  /** When a read was allowed. */
  readyMs?: number;
}

/** The only request over HTTP that is traced. */
const QUERY = { 'http.request.method': 'POST', 'http.route': '/query', 'url.path': '/query' } as const;

interface Part {
  readonly startMs: number;
  endMs: number | undefined;
}

export class RequestTrace implements TracedWork {
  readonly #raft: RaftTracing;
  readonly #here: Here;
  readonly #caller: DistributedContext;
  readonly #scheme: 'http' | 'https' | undefined;
  readonly #startMs: number;
  readonly #loopMs: number;
  #endMs = 0;
  #times: RequestTimes | undefined;
  #readerWait: Part | undefined;
  #read: Part | undefined;
  #outcome: 'ok' | 'fail' | 'info' = 'ok';
  #error: ErrorCode | undefined;

  /** @param scheme undefined for gRPC */
  constructor(raft: RaftTracing, caller: DistributedContext, scheme: 'http' | 'https' | undefined) {
    this.#raft = raft;
    this.#here = raft.here;
    this.#caller = caller;
    this.#scheme = scheme;
    this.#loopMs = raft.tracer.loop.look();
    this.#startMs = raft.now();
  }

  get traceId(): string {
    return this.#caller.traceId;
  }

  get sampled(): boolean {
    return this.#caller.sampled;
  }

  /**
   * The Raft actor adds later steps to the result.
   * @param depth how many messages wait in its mailbox
   */
  enqueue(kind: RequestTimes['kind'], depth: number): RequestTimes {
    return (this.#times = { kind, arrivedMs: this.#raft.now(), depth });
  }

  /** A read that has begun without a result counts as waiting. */
  waitForReader(): void {
    this.#readerWait = { startMs: this.#readerWait?.startMs ?? this.#raft.now(), endMs: undefined };
    this.#read = undefined;
  }

  beginRead(): void {
    this.#read = { startMs: this.#raft.now(), endMs: undefined };
    if (this.#readerWait !== undefined) this.#readerWait.endMs = this.#read.startMs;
  }

  endRead(): void {
    if (this.#read !== undefined) this.#read.endMs = this.#raft.now();
  }

  end(outcome: 'ok' | 'fail' | 'info', error: ErrorCode | undefined): void {
    this.#endMs = this.#raft.now();
    this.#outcome = outcome;
    this.#error = error;
    this.#raft.tracer.ended(this);
  }

  draw(): readonly Span[] {
    const drawing = new Drawing(this.#caller);
    const scheme = this.#scheme;
    const server = drawing.add('rpc.server', this.#caller.spanId, {
      name: scheme === undefined ? EXECUTE['rpc.method'] : `${QUERY['http.request.method']} ${QUERY['http.route']}`,
      startMs: this.#startMs,
      endMs: this.#endMs,
      attributes: {
        ...(scheme === undefined ? this.#rpcAttributes : this.#httpAttributes(scheme)),
        'windtunnel.node.id': this.#here['windtunnel.node.id'],
        'windtunnel.outcome': this.#outcome,
        'windtunnel.event_loop.busy_ms': this.#loopMs,
      },
      error: this.#error,
    });
    if (this.#times !== undefined) this.#drawConsensus(drawing, server, this.#times);
    this.#drawRead(drawing, server);
    return drawing.spans;
  }

  get #rpcAttributes() {
    return { ...EXECUTE, 'rpc.status_code': rpcStatusOf(this.#error) };
  }

  #httpAttributes(scheme: 'http' | 'https') {
    return { ...QUERY, 'url.scheme': scheme, 'http.response.status_code': httpStatusOf(this.#error) };
  }

  /** A step that had not ended when the request failed gets the error. */
  #drawConsensus(drawing: Drawing, server: string, times: RequestTimes): void {
    const raft = this.#raft;
    const here = this.#here;
    const endMs = this.#endMs;
    const until = (ms: number | undefined) => ({ endMs: ms ?? endMs, ...(ms === undefined && { error: this.#error }) });
    const { kind, arrivedMs, depth, drainedMs, index, committedMs, appliedMs, appliedEntries, readyMs } = times;
    const attributes = { ...here, 'windtunnel.mailbox.depth': depth };
    drawing.add('raft.mailbox', server, { startMs: arrivedMs, endMs: drainedMs ?? endMs, attributes });
    if (drainedMs !== undefined && index !== undefined) {
      const spanId = drawing.newSpanId();
      const durableOn =
        committedMs === undefined
          ? []
          : raft.drawQuorum(drawing, this.#caller, spanId, { index, proposedMs: drainedMs, committedMs, here });
      drawing.add('raft.quorum', server, {
        spanId,
        startMs: drainedMs,
        ...until(committedMs),
        attributes: { ...here, 'windtunnel.raft.index': index, 'windtunnel.raft.durable_on': durableOn.join(',') },
      });
      if (committedMs !== undefined)
        drawing.add('store.apply', server, {
          startMs: committedMs,
          endMs: appliedMs ?? endMs,
          attributes: { 'db.system.name': 'sqlite', 'windtunnel.apply.entries': appliedEntries, 'windtunnel.raft.index': index },
        });
    }
    if (kind === 'read' && drainedMs !== undefined)
      drawing.add('raft.read-index', server, { startMs: drainedMs, endMs: readyMs ?? endMs, attributes: here });
  }

  #drawRead(drawing: Drawing, server: string): void {
    const wait = this.#readerWait;
    if (wait !== undefined)
      drawing.add('pool.acquire', server, {
        startMs: wait.startMs,
        endMs: wait.endMs ?? this.#endMs,
        attributes: { 'windtunnel.pool.name': 'readers' },
        error: wait.endMs === undefined ? this.#error : undefined,
      });
    if (this.#read !== undefined)
      drawing.add('store.read', server, {
        startMs: this.#read.startMs,
        endMs: this.#read.endMs ?? this.#endMs,
        attributes: { 'db.system.name': 'sqlite' },
        error: this.#error,
      });
  }
}
