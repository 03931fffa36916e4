// The stream to one peer, reopened with backoff as long as the node runs. Frames that cannot be sent now are dropped, because
// Raft retransmits and a queue would only deliver stale messages.

import { Metadata } from '@grpc/grpc-js';
import type { Cancel, Clock } from '../../runtime/clock.ts';
import { errorMessage } from '../../runtime/error-message.ts';
import type { Message, NodeId } from '../raft/protocol.ts';
import type { ClientAccess } from '../../runtime/grpc-access.ts';
import { HEADERS, type PeerFrame, peerService } from '../rpc/contract.ts';
import {
  type Introduction,
  MAX_SPAN_REQUESTS,
  type ReplicaDigest,
  type SpanRequest,
  writeIntroduction,
  writeMessage,
  writeSpanRequest,
} from '../rpc/peer-wire.ts';
import { provePeer } from '../rpc/peer-proof.ts';
import { type SnapshotMessage, writeSnapshotMessage } from '../rpc/snapshot-wire.ts';
import { connectPeer, type PeerChannel, type PeerStream } from '../rpc/peer-channel.ts';

const FIRST_BACKOFF_MS = 20;
const LONGEST_BACKOFF_MS = 500;
const CONNECT_TIMEOUT_MS = 1_000;

/** Limits on the frames and entry bytes that are queued for the socket. They bound memory if a peer stops reading. */
const MAX_UNSENT_FRAMES = 256;
const MAX_UNSENT_BYTES = 16 << 20;
/**
 * Messages are added to a frame until it has this many bytes of entries. Must stay below the largest frame that a peer accepts.
 */
const LARGE_FRAME_BYTES = 1 << 20;

export interface PeerLinkOptions {
  readonly clusterId: string;
  readonly from: NodeId;
  readonly to: NodeId;
  /** host:port */
  readonly endpoint: string;
  /** See PeerBackend. */
  readonly secret: string | undefined;
  readonly tls: ClientAccess['tls'];
  readonly clock: Clock;
  readonly connect?: typeof connectPeer;
  /** Receives the reason why the link is down, or undefined when it is up. */
  readonly onChange?: (problem: string | undefined) => void;
}

export class PeerLink {
  readonly #options: PeerLinkOptions;
  #client: PeerChannel | undefined;
  #stream: PeerStream | undefined;
  /** Data queued on the current connection. Frames of earlier connections are lost, and do not count. */
  #unsent = { frames: 0, bytes: 0 };
  #backoffMs = FIRST_BACKOFF_MS;
  #cancelRetry: Cancel | undefined;
  readonly #closing = new AbortController();
  #dropped = 0;
  #spanRequests: readonly SpanRequest[] = [];

  constructor(options: PeerLinkOptions) {
    this.#options = options;
    void this.#connect();
  }

  /** Messages dropped because the link was down or full. */
  get dropped(): number {
    return this.#dropped;
  }

  send(messages: readonly Message[]): void {
    let from = 0;
    let bytes = 0;
    for (const [at, message] of messages.entries()) {
      bytes += bytesOf(message);
      if (bytes < LARGE_FRAME_BYTES && at < messages.length - 1) continue;
      this.#sendFrame(messages.slice(from, at + 1), bytes);
      from = at + 1;
      bytes = 0;
    }
  }

  #sendFrame(messages: readonly Message[], bytes: number): void {
    if (!this.#canWrite || (bytes > 0 && this.#unsent.bytes >= MAX_UNSENT_BYTES)) {
      this.#dropped += messages.length;
      return;
    }
    this.#write({ messages: messages.map(writeMessage) }, bytes);
  }

  introduce(introduction: Introduction): void {
    if (this.#canWrite) this.#write({ introduction: writeIntroduction(introduction) }, 0);
  }

  sendDigest(digest: ReplicaDigest): void {
    if (this.#canWrite) this.#write({ digest }, 0);
  }

  sendSnapshot(message: SnapshotMessage): void {
    const bytes = message.type === 'chunk' ? message.data.byteLength : 0;
    if (this.#canWrite && this.#unsent.bytes + bytes < MAX_UNSENT_BYTES)
      this.#write({ snapshot: writeSnapshotMessage(message) }, bytes);
  }

  /**
   * Asks the peer for its spans of some traces. Such requests are never retransmitted, so the latest requests are queued while
   * the link is down. Requests are still lost if the stream has broken and this side does not know it yet.
   */
  requestSpans(requests: readonly SpanRequest[]): void {
    this.#spanRequests = [...this.#spanRequests, ...requests].slice(-MAX_SPAN_REQUESTS);
    if (!this.#canWrite || this.#spanRequests.length === 0) return;
    this.#write({ spanRequests: this.#spanRequests.map(writeSpanRequest) }, 0);
    this.#spanRequests = [];
  }

  get #canWrite(): boolean {
    return this.#stream !== undefined && this.#unsent.frames < MAX_UNSENT_FRAMES;
  }

  #write(frame: PeerFrame, bytes: number): void {
    const unsent = this.#unsent;
    unsent.frames++;
    unsent.bytes += bytes;
    this.#stream?.write(frame, () => {
      unsent.frames--;
      unsent.bytes -= bytes;
    });
  }

  close(): void {
    this.#closing.abort();
    this.#cancelRetry?.();
    this.#drop();
  }

  async #connect(): Promise<void> {
    const { endpoint, clock, clusterId, from, to, secret, tls, connect = connectPeer } = this.#options;
    try {
      const client = await connect(endpoint, { tls, clock, timeoutMs: CONNECT_TIMEOUT_MS, signal: this.#closing.signal });
      if (this.#closing.signal.aborted) {
        client.close();
        return;
      }
      this.#client = client;
      const metadata = new Metadata();
      metadata.set(HEADERS.cluster, clusterId);
      metadata.set(HEADERS.node, from);
      if (secret !== undefined) metadata.set(HEADERS.proof, provePeer(secret, { clusterId, from, to }));
      const { path, requestSerialize, responseDeserialize } = peerService.Exchange;
      const stream = client.makeBidiStreamRequest(path, requestSerialize, responseDeserialize, metadata);
      stream.on('error', (error: Error) => this.#lost(stream, error.message));
      stream.on('end', () => this.#lost(stream, 'the peer ended the stream'));
      this.#stream = stream;
      this.#unsent = { frames: 0, bytes: 0 };
      this.#backoffMs = FIRST_BACKOFF_MS;
      this.#options.onChange?.(undefined);
      this.requestSpans([]);
    } catch (error) {
      this.#retry(errorMessage(error));
    }
  }

  #lost(stream: PeerStream, problem: string): void {
    if (this.#stream !== stream) return;
    this.#drop();
    this.#retry(problem);
  }

  #retry(problem: string): void {
    if (this.#closing.signal.aborted) return;
    this.#options.onChange?.(problem);
    this.#cancelRetry = this.#options.clock.schedule(this.#backoffMs, () => void this.#connect());
    this.#backoffMs = Math.min(LONGEST_BACKOFF_MS, this.#backoffMs * 2);
  }

  #drop(): void {
    const stream = this.#stream;
    this.#stream = undefined;
    stream?.cancel();
    this.#client?.close();
    this.#client = undefined;
  }
}

function bytesOf(message: Message): number {
  if (message.type !== 'append-request') return 0;
  let bytes = 0;
  for (const { data } of message.entries) bytes += data.byteLength;
  return bytes;
}
