// Shows why a write waited for its commit. For some seconds, a node remembers when its log became
// durable, and a leader also when it sent entries and got acknowledgements. When somebody wants the
// trace of a write, its spans are made from that. The trace shows all that the write waited for,
// even if one batch carried many writes.

import type { DistributedContext } from '../../telemetry/context.ts';
import { Drawing, type Tracer } from '../../telemetry/tracer.ts';
import type { Message, NodeId, RaftEvent } from '../raft/protocol.ts';
import type { SpanRequest } from '../rpc/peer-wire.ts';
import { Recent } from './recent.ts';

/** Times are those of `Tracer.now`. */
export interface CommittedWrite {
  readonly index: number;
  readonly proposedMs: number;
  readonly committedMs: number;
  /** `RaftTracing.here` when the write arrived. */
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
  /** 0 until it is durable. */
  endMs: number;
  syncMs: number;
  bytes: number;
}

interface Sent {
  readonly firstIndex: number;
  readonly lastIndex: number;
  readonly atMs: number;
}

interface Acknowledged {
  /** The follower has all entries up to here. */
  readonly index: number;
  readonly atMs: number;
  readonly loopMs: number;
}

interface PeerHistory {
  readonly sent: Recent<Sent>;
  readonly acknowledged: Recent<Acknowledged>;
}

/** History length: several seconds on a busy node. Traces are requested every second. */
const REMEMBERED = 8_192;
/** Limit for one peer, until the next turn of the Raft actor. */
const MOST_REQUESTS = 4_096;

export class RaftTracing {
  readonly tracer: Tracer;
  readonly #node: NodeId;
  readonly #peers: ReadonlyMap<NodeId, PeerHistory>;
  readonly #appends = new Recent<AppendTrace>(REMEMBERED);
  #requests = new Map<NodeId, SpanRequest[]>();
  #here: Here;

  constructor(tracer: Tracer, node: NodeId, peers: readonly NodeId[]) {
    this.tracer = tracer;
    this.#node = node;
    this.#here = { 'windtunnel.node.id': node, 'windtunnel.raft.term': 0 };
    this.#peers = new Map(
      peers.map((peer) => [peer, { sent: new Recent<Sent>(REMEMBERED), acknowledged: new Recent<Acknowledged>(REMEMBERED) }]),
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
    const loopMs = this.tracer.loop.look();
    const firstIndex = lastIndex - entries + 1;
    return {
      firstIndex,
      lastIndex,
      term: this.#here['windtunnel.raft.term'],
      loopMs,
      startMs: this.tracer.now(),
      endMs: 0,
      syncMs: 0,
      bytes: 0,
    };
  }

  /** Call this when the entries are durable. `syncSeconds` is the duration of the last fsync. */
  appended(appends: readonly (AppendTrace | undefined)[], syncSeconds: number, bytes: number): void {
    const endMs = this.tracer.now();
    for (const append of appends) {
      if (append === undefined) continue;
      append.endMs = endMs;
      append.syncMs = syncSeconds * 1_000;
      append.bytes = bytes;
      this.#appends.add(append);
    }
  }

  sending(to: NodeId, messages: readonly Message[]): void {
    for (const message of messages) {
      if (message.type !== 'append-request' || message.entries.length === 0) continue;
      const { previousIndex, entries } = message;
      const sent = { firstIndex: previousIndex + 1, lastIndex: previousIndex + entries.length, atMs: this.tracer.now() };
      this.#peers.get(to)?.sent.add(sent);
    }
  }

  /** Call this before the core gets the message. */
  received(message: Message): void {
    if (message.type !== 'append-response' || !message.accepted) return;
    const acknowledged = this.#peers.get(message.from)?.acknowledged;
    if (acknowledged === undefined || acknowledged.newest?.index === message.matchIndex) return;
    acknowledged.add({ index: message.matchIndex, atMs: this.tracer.now(), loopMs: this.tracer.loop.look() });
  }

  /**
   * Draws what the commit of a write waited for, below its span `raft.quorum`: the disks on which
   * the entry was durable by then. Returns their nodes, and asks the peers among them for their
   * part.
   */
  drawQuorum(drawing: Drawing, context: DistributedContext, parentSpanId: string, write: CommittedWrite): NodeId[] {
    const nodes: NodeId[] = [];
    const own = this.#appendOf(write.index);
    if (own !== undefined && own.endMs <= write.committedMs) {
      this.#drawAppend(drawing, parentSpanId, own);
      nodes.push(this.#node);
    }
    for (const [peer, history] of this.#peers) {
      const acknowledged = firstAcknowledged(history.acknowledged, write);
      if (acknowledged === undefined) continue;
      const { times, startMs } = sendingOf(history.sent, write, acknowledged.atMs);
      const own = context.child();
      drawing.add('raft.replicate', parentSpanId, {
        spanId: own.spanId,
        startMs,
        endMs: acknowledged.atMs,
        attributes: {
          ...write.here,
          'windtunnel.peer.id': peer,
          'windtunnel.replicate.attempts': times,
          'windtunnel.event_loop.busy_ms': acknowledged.loopMs,
        },
      });
      nodes.push(peer);
      this.#request(peer, { context: own, index: write.index });
    }
    return nodes;
  }

  /** Requests since the last call. */
  takeRequests(): ReadonlyMap<NodeId, readonly SpanRequest[]> {
    const taken = this.#requests;
    if (taken.size > 0) this.#requests = new Map();
    return taken;
  }

  /** Draws appends of this node for the traces of a leader. */
  requested(requests: readonly SpanRequest[]): void {
    for (const { context, index } of requests) {
      const append = this.#appendOf(index);
      if (append === undefined) continue;
      this.tracer.ended({
        traceId: context.traceId,
        sampled: context.sampled,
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
    else if (waiting.length < MOST_REQUESTS) waiting.push(request);
  }

  /**
   * Finds the latest append, because an earlier leader may have had another entry at that index.
   */
  #appendOf(index: number): AppendTrace | undefined {
    for (const append of this.#appends) if (append.firstIndex <= index && append.lastIndex >= index) return append;
    return undefined;
  }

  #drawAppend(drawing: Drawing, parentSpanId: string, append: AppendTrace): void {
    const { firstIndex, lastIndex, term, startMs, endMs, syncMs, bytes, loopMs } = append;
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

/** When a follower acknowledged the entry, if that was before the commit. */
function firstAcknowledged(
  all: Iterable<Acknowledged>,
  { index, proposedMs, committedMs }: CommittedWrite,
): Acknowledged | undefined {
  let first: Acknowledged | undefined;
  for (const each of all) {
    if (each.atMs < proposedMs || each.index < index) break;
    if (each.atMs <= committedMs) first = each;
  }
  return first;
}

/** How often the entry was sent before the follower acknowledged it, and the first send time. */
function sendingOf(
  all: Iterable<Sent>,
  { index, proposedMs }: CommittedWrite,
  untilMs: number,
): { times: number; startMs: number } {
  let [times, startMs] = [0, proposedMs];
  for (const { firstIndex, lastIndex, atMs } of all) {
    if (atMs < proposedMs) break;
    if (atMs > untilMs || firstIndex > index || lastIndex < index) continue;
    times++;
    startMs = atMs;
  }
  return { times, startMs };
}
