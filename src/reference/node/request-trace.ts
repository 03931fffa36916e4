// The steps of one request at the node that received it. Spans are made from them when somebody
// wants the trace.

import { type BinaryTraceparent, fromBinary, isSampled, traceIdOf } from '../../telemetry/binary-traceparent.ts';
import { orAbsent, type Row } from '../../telemetry/rows.ts';
import type { Span } from '../../telemetry/span.ts';
import type { TraceParent } from '../../telemetry/trace-context.ts';
import { Drawing, type PackedWork, type TracedWork } from '../../telemetry/tracer.ts';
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
  drainedMs?: number | undefined;
  /** Index of a proposed write. */
  index?: number | undefined;
  committedMs?: number | undefined;
  appliedMs?: number | undefined;
  /** Number of log entries that the store applied in one transaction, including this request's. */
  appliedEntries?: number | undefined;
  /** Time at which Raft allowed the read to run. */
  readyMs?: number | undefined;
}

/** Has all fields from the start, because adding them one by one is slower. */
function newTimes(kind: RequestTimes['kind'], arrivedMs: number, depth: number): RequestTimes {
  return {
    kind,
    arrivedMs,
    depth,
    drainedMs: undefined,
    index: undefined,
    committedMs: undefined,
    appliedMs: undefined,
    appliedEntries: undefined,
    readyMs: undefined,
  };
}

/** The only request over HTTP that is traced. */
const QUERY = { 'http.request.method': 'POST', 'http.route': '/query', 'url.path': '/query' } as const;

const OUTCOMES = ['ok', 'fail', 'info'] as const;
const KINDS = [undefined, 'read', 'write'] as const;

type PackedRequest = Row<
  [
    term: number,
    outcome: number,
    startMs: number,
    endMs: number,
    loopMs: number,
    kind: number,
    arrivedMs: number,
    depth: number,
    drainedMs: number,
    indexOrReadyMs: number,
    committedOrWaitStartMs: number,
    appliedOrReadStartMs: number,
    appliedEntriesOrReadEndMs: number,
  ],
  [raft: RaftTracing, scheme: 'http' | 'https' | undefined, error: ErrorCode | undefined]
>;

export class RequestTrace implements TracedWork {
  readonly #raft: RaftTracing;
  #here: Here;
  readonly #caller: BinaryTraceparent;
  readonly #scheme: 'http' | 'https' | undefined;
  #startMs: number;
  #loopMs: number;
  #endMs = 0;
  #times: RequestTimes | undefined;
  /** When it began to wait for a reader. The wait ends with the start of the read. */
  #waitStartMs: number | undefined;
  #readStartMs: number | undefined;
  #readEndMs: number | undefined;
  #outcome: 'ok' | 'fail' | 'info' = 'ok';
  #error: ErrorCode | undefined;

  /** @param scheme undefined for gRPC */
  constructor(raft: RaftTracing, caller: BinaryTraceparent, scheme: 'http' | 'https' | undefined) {
    this.#raft = raft;
    this.#here = raft.here;
    this.#caller = caller;
    this.#scheme = scheme;
    this.#startMs = raft.now();
    this.#loopMs = raft.tracer.loop.look(this.#startMs);
  }

  get traceId(): string {
    return traceIdOf(this.#caller);
  }

  get sampled(): boolean {
    return isSampled(this.#caller);
  }

  /**
   * The Raft actor adds later steps to the result.
   * @param depth how many messages wait in its mailbox
   */
  enqueue(kind: RequestTimes['kind'], depth: number): RequestTimes {
    return (this.#times = newTimes(kind, this.#raft.now(), depth));
  }

  /** A read that has begun without a result counts as waiting. */
  waitForReader(): void {
    this.#waitStartMs ??= this.#raft.now();
    this.#readStartMs = this.#readEndMs = undefined;
  }

  beginRead(): void {
    this.#readStartMs = this.#raft.now();
  }

  endRead(): void {
    this.#readEndMs = this.#raft.now();
  }

  end(outcome: 'ok' | 'fail' | 'info', error: ErrorCode | undefined): void {
    this.#endMs = this.#raft.now();
    this.#outcome = outcome;
    this.#error = error;
    // Consensus may go on after a failure, but the request does not wait for those steps.
    if (error !== undefined && this.#times !== undefined) this.#times = { ...this.#times };
    this.#raft.tracer.ended(this, this.#endMs);
  }

  pack(): PackedWork<PackedRequest> {
    const times = this.#times;
    const isWrite = times?.kind === 'write';
    return {
      caller: this.#caller,
      numbers: [
        this.#here['windtunnel.raft.term'],
        OUTCOMES.indexOf(this.#outcome),
        this.#startMs,
        this.#endMs,
        this.#loopMs,
        KINDS.indexOf(times?.kind),
        times?.arrivedMs ?? NaN,
        times?.depth ?? NaN,
        times?.drainedMs ?? NaN,
        (isWrite ? times.index : times?.readyMs) ?? NaN,
        (isWrite ? times.committedMs : this.#waitStartMs) ?? NaN,
        (isWrite ? times.appliedMs : this.#readStartMs) ?? NaN,
        (isWrite ? times.appliedEntries : this.#readEndMs) ?? NaN,
      ],
      shared: [this.#raft, this.#scheme, this.#error],
      unpack: RequestTrace.#unpack,
    };
  }

  static #unpack(this: void, { caller, numbers, shared: [raft, scheme, error] }: PackedRequest): RequestTrace {
    const [term, outcome, startMs, endMs, loopMs, kindAt, arrivedMs, depth, drainedMs, ...rest] = numbers;
    const trace = new RequestTrace(raft, caller, scheme);
    trace.#error = error;
    trace.#here = { ...trace.#here, 'windtunnel.raft.term': term };
    trace.#outcome = OUTCOMES[outcome] ?? 'info';
    trace.#startMs = startMs;
    trace.#endMs = endMs;
    trace.#loopMs = loopMs;
    const kind = KINDS[kindAt];
    const times = newTimes(kind ?? 'read', arrivedMs, depth);
    times.drainedMs = orAbsent(drainedMs);
    const steps = rest.map(orAbsent);
    if (kind === 'write') [times.index, times.committedMs, times.appliedMs, times.appliedEntries] = steps;
    else [times.readyMs, trace.#waitStartMs, trace.#readStartMs, trace.#readEndMs] = steps;
    trace.#times = kind && times;
    return trace;
  }

  draw(): readonly Span[] {
    const caller = fromBinary(this.#caller);
    const drawing = new Drawing(caller);
    const scheme = this.#scheme;
    const server = drawing.add('rpc.server', caller.spanId, {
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
    if (this.#times !== undefined) this.#drawConsensus(drawing, caller, server, this.#times);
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
  #drawConsensus(drawing: Drawing, caller: TraceParent, server: string, times: RequestTimes): void {
    const raft = this.#raft;
    const here = this.#here;
    const endMs = this.#endMs;
    const { kind, arrivedMs, depth, drainedMs, index, committedMs, appliedMs, appliedEntries, readyMs } = times;
    const attributes = { ...here, 'windtunnel.mailbox.depth': depth };
    drawing.add('raft.mailbox', server, { startMs: arrivedMs, endMs: drainedMs ?? endMs, attributes });
    if (drainedMs !== undefined && index !== undefined) {
      const spanId = drawing.newSpanId();
      const durableOn =
        committedMs === undefined
          ? []
          : raft.drawQuorum(drawing, caller, spanId, { index, proposedMs: drainedMs, committedMs, here });
      drawing.add('raft.quorum', server, {
        spanId,
        startMs: drainedMs,
        endMs: committedMs ?? endMs,
        error: committedMs === undefined ? this.#error : undefined,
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
    if (this.#waitStartMs !== undefined)
      drawing.add('pool.acquire', server, {
        startMs: this.#waitStartMs,
        endMs: this.#readStartMs ?? this.#endMs,
        attributes: { 'windtunnel.pool.name': 'readers' },
        error: this.#readStartMs === undefined ? this.#error : undefined,
      });
    if (this.#readStartMs !== undefined)
      drawing.add('store.read', server, {
        startMs: this.#readStartMs,
        endMs: this.#readEndMs ?? this.#endMs,
        attributes: { 'db.system.name': 'sqlite' },
        error: this.#error,
      });
  }
}
