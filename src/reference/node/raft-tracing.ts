// Builds spans that show what a write waited for before its commit. For some seconds, a node remembers when its log became
// durable, and a leader also when it sent entries and got acknowledgements. When the trace of a write is requested, its spans are
// built from these records. The trace shows everything that the write waited for, even if one batch carried many writes.

import type { TraceParent } from '../../telemetry/trace-context.ts';
import { Drawing, type Tracer } from '../../telemetry/tracer.ts';
import type { Message, NodeId, RaftEvent } from '../raft/protocol.ts';
import type { SpanRequest } from '../rpc/peer-wire.ts';
import { Recent } from './recent.ts';

/** A traced write that has been committed. Its times come from `Tracer.now`. */
export interface CommittedWrite {
  readonly index: number;
  readonly proposedMs: number;
  readonly committedMs: number;
  /** The span attributes of this node and its term (`RaftTracing.here`) when the write arrived. */
  readonly here: Here;
}

export interface Here {
  readonly 'windtunnel.node.id': string;
  readonly 'windtunnel.raft.term': number;
}

export interface AppendTrace {
  readonly firstIndex: number;
  readonly lastIndex: number;
  readonly term: number;
  readonly startMs: number;
  /** How long the event loop had been busy when the entries arrived. */
  readonly loopMs: number;
}

type Appended = [
  firstIndex: number,
  lastIndex: number,
  endMs: number,
  startMs: number,
  term: number,
  loopMs: number,
  syncMs: number,
  bytes: number,
];
type Sent = [firstIndex: number, lastIndex: number, atMs: number];
/** The follower has all entries up to `lastIndex`. */
type Acknowledged = [loopMs: number, lastIndex: number, atMs: number];

// Positions of the fields in the tuple types above. An acknowledgement has no first index.
const FIRST_INDEX = 0;
const LAST_INDEX = 1;
const TIME = 2;

interface PeerHistory {
  readonly sent: Recent<Sent>;
  readonly acknowledged: Recent<Acknowledged>;
}

/**
 * Number of recent events that are kept for building spans: more than ten seconds on a busy node. Traces are requested sooner.
 */
const REMEMBERED = 32_768;
/** Limit on the span requests queued for one peer until the next turn of the Raft actor. */
const MAX_REQUESTS = 4_096;

export class RaftTracing {
  readonly tracer: Tracer;
  readonly #node: NodeId;
  readonly #peers: ReadonlyMap<NodeId, PeerHistory>;
  readonly #appends = new Recent<Appended>(REMEMBERED, 8);
  #requests = new Map<NodeId, SpanRequest[]>();
  #here: Here;

  constructor(tracer: Tracer, node: NodeId, peers: readonly NodeId[]) {
    this.tracer = tracer;
    this.#node = node;
    this.#here = { 'windtunnel.node.id': node, 'windtunnel.raft.term': 0 };
    this.#peers = new Map(
      peers.map((peer) => [
        peer,
        { sent: new Recent<Sent>(REMEMBERED, 3), acknowledged: new Recent<Acknowledged>(REMEMBERED, 3) },
      ]),
    );
  }

  /** This node and its present term, as attributes of spans. */
  get here(): Here {
    return this.#here;
  }

  now(): number {
    return this.tracer.now();
  }

  happened(event: RaftEvent): void {
    if (event.type === 'role') this.#here = { ...this.#here, 'windtunnel.raft.term': event.term };
  }

  /** Call this when entries go to the disk. `lastIndex` is that of the last one. */
  appending(entries: number, lastIndex: number): AppendTrace | undefined {
    if (entries === 0) return undefined;
    const startMs = this.tracer.now();
    const loopMs = this.tracer.loop.look(startMs);
    const firstIndex = lastIndex - entries + 1;
    return { firstIndex, lastIndex, term: this.#here['windtunnel.raft.term'], loopMs, startMs };
  }

  /** Call this when the entries are durable. `syncSeconds` is the duration of the last fsync. */
  appended(appends: readonly (AppendTrace | undefined)[], syncSeconds: number, bytes: number): void {
    const endMs = this.tracer.now();
    for (const append of appends) {
      if (append === undefined) continue;
      const { firstIndex, lastIndex, startMs, term, loopMs } = append;
      this.#appends.add([firstIndex, lastIndex, endMs, startMs, term, loopMs, syncSeconds * 1_000, bytes]);
    }
  }

  sending(to: NodeId, messages: readonly Message[]): void {
    for (const message of messages) {
      if (message.type !== 'append-request' || message.entries.length === 0) continue;
      const { previousIndex, entries } = message;
      this.#peers.get(to)?.sent.add([previousIndex + 1, previousIndex + entries.length, this.tracer.now()]);
    }
  }

  /** Call this before the core gets the message. */
  received(message: Message): void {
    if (message.type !== 'append-response' || !message.accepted) return;
    const acknowledged = this.#peers.get(message.from)?.acknowledged;
    if (acknowledged === undefined || (acknowledged.size > 0 && acknowledged.cell(0, LAST_INDEX) === message.matchIndex)) return;
    const nowMs = this.tracer.now();
    acknowledged.add([this.tracer.loop.look(nowMs), message.matchIndex, nowMs]);
  }

  /**
   * Creates a span below `raft.quorum` for each node that had a write's entry on disk when the write was committed. Returns these
   * nodes, and asks the peers among them for their own spans.
   */
  drawQuorum(drawing: Drawing, context: TraceParent, parentSpanId: string, write: CommittedWrite): NodeId[] {
    const nodes: NodeId[] = [];
    const own = this.#appendOf(write.index);
    if (own !== undefined && own[TIME] <= write.committedMs) {
      this.#drawAppend(drawing, parentSpanId, own);
      nodes.push(this.#node);
    }
    for (const [peer, history] of this.#peers) {
      const acknowledged = firstAcknowledged(history.acknowledged, write);
      if (acknowledged === undefined) continue;
      const [loopMs, , endMs] = acknowledged;
      const { times, startMs } = sendingOf(history.sent, write, endMs);
      const own = { ...context, spanId: drawing.newSpanId() };
      drawing.add('raft.replicate', parentSpanId, {
        spanId: own.spanId,
        startMs,
        endMs,
        attributes: {
          ...write.here,
          'windtunnel.peer.id': peer,
          'windtunnel.replicate.attempts': times,
          'windtunnel.event_loop.busy_ms': loopMs,
        },
      });
      nodes.push(peer);
      this.#request(peer, { context: own, index: write.index });
    }
    return nodes;
  }

  get hasRequests(): boolean {
    return this.#requests.size > 0;
  }

  /** Returns and clears the span requests that were queued since the last call. */
  takeRequests(): ReadonlyMap<NodeId, readonly SpanRequest[]> {
    const taken = this.#requests;
    this.#requests = new Map();
    return taken;
  }

  /** Handles a leader's span requests: creates spans for this node's appends in those traces. */
  requested(requests: readonly SpanRequest[]): void {
    for (const { context, index } of requests) {
      const append = this.#appendOf(index);
      if (append === undefined) continue;
      this.tracer.ended({
        traceId: context.traceId,
        sampled: context.sampled,
        // When a sampled trace is fetched, the leader creates its spans again and repeats this request.
        isRepeated: context.sampled,
        draw: () => {
          const drawing = new Drawing(context);
          this.#drawAppend(drawing, context.spanId, append);
          return drawing.spans;
        },
      });
    }
  }

  #request(peer: NodeId, request: SpanRequest): void {
    const waiting = this.#requests.get(peer);
    if (waiting === undefined) this.#requests.set(peer, [request]);
    else if (waiting.length < MAX_REQUESTS) waiting.push(request);
  }

  /**
   * Finds the latest append, because an earlier leader may have had another entry at that index.
   */
  #appendOf(index: number): Appended | undefined {
    for (let age = 0; age < this.#appends.size; age++) if (covers(this.#appends, age, index)) return this.#appends.row(age);
    return undefined;
  }

  #drawAppend(drawing: Drawing, parentSpanId: string, append: Appended): void {
    const [firstIndex, lastIndex, endMs, startMs, term, loopMs, syncMs, bytes] = append;
    const here = { 'windtunnel.node.id': this.#node, 'windtunnel.raft.term': term };
    const spanId = drawing.add('raft.append', parentSpanId, {
      startMs,
      endMs,
      attributes: {
        ...here,
        'windtunnel.raft.index': lastIndex,
        'windtunnel.append.entries': lastIndex - firstIndex + 1,
        'windtunnel.event_loop.busy_ms': loopMs,
      },
    });
    drawing.add('raft.fsync', spanId, {
      startMs: Math.max(startMs, endMs - syncMs),
      endMs,
      attributes: { ...here, 'windtunnel.append.bytes': bytes },
    });
  }
}

function covers(all: Recent<Appended> | Recent<Sent>, age: number, index: number): boolean {
  return all.cell(age, FIRST_INDEX) <= index && all.cell(age, LAST_INDEX) >= index;
}

/** When a follower acknowledged the entry, if that was before the commit. */
function firstAcknowledged(
  all: Recent<Acknowledged>,
  { index, proposedMs, committedMs }: CommittedWrite,
): Acknowledged | undefined {
  let first: number | undefined;
  for (let age = all.countAbove(TIME, committedMs); age < all.size; age++) {
    if (all.cell(age, TIME) < proposedMs || all.cell(age, LAST_INDEX) < index) break;
    first = age;
  }
  return first === undefined ? undefined : all.row(first);
}

/** How often the entry was sent before the follower acknowledged it, and the first send time. */
function sendingOf(
  all: Recent<Sent>,
  { index, proposedMs }: CommittedWrite,
  untilMs: number,
): { times: number; startMs: number } {
  let [times, startMs] = [0, proposedMs];
  for (let age = all.countAbove(TIME, untilMs); age < all.size && all.cell(age, TIME) >= proposedMs; age++) {
    if (!covers(all, age, index)) continue;
    times++;
    startMs = all.cell(age, TIME);
  }
  return { times, startMs };
}
