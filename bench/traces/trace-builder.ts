// Builds traces from the duration of each part, like those of our client and nodes. They are the
// input of the benchmarks in ../traces.ts, and of tests.

import type { AttributeValue, SpanContext } from '../../src/telemetry/span.ts';
import type { SpanName } from '../../src/telemetry/catalogue.ts';
import { SPANS } from '../../src/telemetry/catalogue.ts';
import { OWN_SCOPE } from '../../src/telemetry/readable-span.ts';
import { HARNESS_SERVICE, NODE_SERVICE } from '../../src/telemetry/resource.ts';
import { seededIds } from '../../src/telemetry/trace-ids.ts';
import { Random } from '../../src/runtime/random.ts';
import { assemble, type AssembledTrace } from '../../src/harness/observe/traces/assembly.ts';
import type { ReceivedSpan } from '../../src/harness/observe/traces/received-span.ts';

export const EPOCH_MS = Date.UTC(2026, 10, 28);

export interface SpanDetails {
  readonly name?: string;
  readonly kind?: ReceivedSpan['kind'];
  /** Service name, for third-party spans. */
  readonly service?: string;
  readonly attributes?: Readonly<Record<string, AttributeValue>>;
  readonly error?: string;
}

const METHOD = 'windtunnel.v1.QueryService/ExecuteQuery';

/** Spans whose names describe the operation, with the attributes that identify them. */
const NAMED: Readonly<Partial<Record<SpanName, SpanDetails>>> = {
  'load.operation': { name: 'write registers', attributes: { 'windtunnel.load': 'registers' } },
  'client.execute': { name: 'INSERT registers', attributes: { 'windtunnel.attempts': 1 } },
  'retry.attempt': { name: METHOD, attributes: { 'rpc.method': METHOD, 'windtunnel.attempt': 1 } },
  'rpc.server': { name: METHOD, attributes: { 'rpc.method': METHOD, 'windtunnel.node.id': 'n1' } },
};

/** Collects the spans of several traces and processes. Times are milliseconds since `epochMs`. */
export class TraceBuilder {
  readonly spans: ReceivedSpan[] = [];
  readonly #ids;
  /** Clock offset of each process. */
  readonly #skewMs: Readonly<Record<string, number>>;

  readonly #epochMs: number;

  constructor(seed = 1, skewMs: Readonly<Record<string, number>> = {}, epochMs = EPOCH_MS) {
    this.#ids = seededIds(new Random(seed));
    this.#skewMs = skewMs;
    this.#epochMs = epochMs;
  }

  /** Adds a span of a node ('n1', 'n2', ...) or generator. Without a parent, it is a root. */
  add(
    kind: SpanName,
    instance: string,
    fromMs: number,
    toMs: number,
    parent?: SpanContext,
    details: SpanDetails = {},
  ): ReceivedSpan {
    const skewMs = this.#skewMs[instance] ?? 0;
    const { service = instance.startsWith('n') ? NODE_SERVICE : HARNESS_SERVICE, ...more } = details;
    const isOurs = details.service === undefined;
    const named = isOurs ? NAMED[kind] : undefined;
    const span: ReceivedSpan = {
      traceId: parent?.traceId ?? this.#ids.traceId(),
      spanId: this.#ids.spanId(),
      name: named?.name ?? kind,
      kind: SPANS[kind].kind,
      ...(parent !== undefined && { parentSpanId: parent.spanId }),
      random: true,
      startMs: this.#epochMs + fromMs + skewMs,
      endMs: this.#epochMs + toMs + skewMs,
      ...more,
      attributes: { ...named?.attributes, ...details.attributes },
      service,
      instance,
      resource: { 'service.name': service, 'service.instance.id': instance },
      scope: isOurs ? OWN_SCOPE : service,
    };
    this.spans.push(span);
    return span;
  }

  assemble({ traceId }: Pick<SpanContext, 'traceId'>): AssembledTrace {
    return assemble(
      traceId,
      this.spans.filter((span) => span.traceId === traceId),
    );
  }
}

/** Milliseconds for each part of a write. Default 0. */
export interface WriteTimes {
  readonly generatorWait?: number;
  readonly failedAttempt?: number;
  readonly pause?: number;
  readonly poolWait?: number;
  /** Round trip, split evenly between the two directions. */
  readonly network?: number;
  readonly mailbox?: number;
  readonly append?: number;
  readonly fsync?: number;
  /** To the peer that completes the majority, and back. */
  readonly peerNetwork?: number;
  readonly peerAppend?: number;
  readonly peerFsync?: number;
  /** From the commit to the end of the quorum's span. */
  readonly quorum?: number;
  readonly apply?: number;
  /** At the node, before the answer. */
  readonly server?: number;
  /** At the client, after the answer. */
  readonly other?: number;
}

/**
 * Adds a write at leader n1 that begins at `atMs`, and returns its root. Follower n2 completes the
 * majority if it takes longer than the leader's own disk.
 */
export function addWrite(builder: TraceBuilder, times: WriteTimes, atMs = 0): ReceivedSpan {
  const {
    generatorWait = 0,
    failedAttempt = 0,
    pause = 0,
    poolWait = 0,
    network = 0,
    mailbox = 0,
    quorum = 0,
    apply = 0,
  } = times;
  const { append = 0, fsync = 0, peerNetwork = 0, peerAppend = 0, peerFsync = 0, server = 0, other = 0 } = times;
  const sentMs = atMs + generatorWait;
  const attemptMs = sentMs + failedAttempt + pause;
  const serverMs = attemptMs + poolWait + network / 2;
  const proposedMs = serverMs + mailbox;
  const committedMs = proposedMs + Math.max(append + fsync, peerNetwork + peerAppend + peerFsync);
  const appliedMs = committedMs + quorum + apply;
  const endMs = appliedMs + server + network / 2;
  const root = builder.add('load.operation', '1', atMs, endMs + other, undefined, {
    attributes: { 'windtunnel.operation': 'write', 'windtunnel.outcome': 'ok' },
  });
  const execute = builder.add('client.execute', '1', sentMs, endMs + other, root);
  if (failedAttempt > 0) builder.add('retry.attempt', '1', sentMs, sentMs + failedAttempt, execute, { error: 'unavailable' });
  const attempt = builder.add('retry.attempt', '1', attemptMs, endMs, execute);
  builder.add('pool.acquire', '1', attemptMs, attemptMs + poolWait, attempt);
  const service = builder.add('rpc.server', 'n1', serverMs, endMs - network / 2, attempt);
  builder.add('raft.mailbox', 'n1', serverMs, proposedMs, service);
  const committing = builder.add('raft.quorum', 'n1', proposedMs, committedMs + quorum, service, {
    attributes: { 'windtunnel.raft.durable_on': 'n1,n2' },
  });
  addDisk(builder, 'n1', proposedMs, append, fsync, committing);
  const replicate = builder.add(
    'raft.replicate',
    'n1',
    proposedMs,
    proposedMs + peerNetwork + peerAppend + peerFsync,
    committing,
    { attributes: { 'windtunnel.peer.id': 'n2' } },
  );
  addDisk(builder, 'n2', proposedMs + peerNetwork / 2, peerAppend, peerFsync, replicate);
  builder.add('store.apply', 'n1', committedMs + quorum, appliedMs, service);
  return root;
}

function addDisk(builder: TraceBuilder, node: string, fromMs: number, append: number, fsync: number, parent: SpanContext): void {
  const span = builder.add('raft.append', node, fromMs, fromMs + append + fsync, parent);
  builder.add('raft.fsync', node, fromMs + append, fromMs + append + fsync, span);
}

/** Adds a read at n1 that waits for a reader, and returns its root. */
export function addRead(
  builder: TraceBuilder,
  times: { index: number; readerWait: number; read: number; network: number },
  atMs = 0,
): ReceivedSpan {
  const { index, readerWait, read, network } = times;
  const serverMs = atMs + network / 2;
  const doneMs = serverMs + index + readerWait + read;
  const root = builder.add('load.operation', '1', atMs, doneMs + network / 2);
  const execute = builder.add('client.execute', '1', atMs, doneMs + network / 2, root);
  const attempt = builder.add('retry.attempt', '1', atMs, doneMs + network / 2, execute);
  const service = builder.add('rpc.server', 'n1', serverMs, doneMs, attempt);
  builder.add('raft.read-index', 'n1', serverMs, serverMs + index, service);
  builder.add('pool.acquire', 'n1', serverMs + index, serverMs + index + readerWait, service, {
    attributes: { 'windtunnel.pool.name': 'readers' },
  });
  builder.add('store.read', 'n1', serverMs + index + readerWait, doneMs, service);
  return root;
}
