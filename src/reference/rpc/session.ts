// The client's side of a session: one stream to one node, for all requests. Requests made in the same turn of the event loop
// share a frame, because a gRPC message of its own costs ten times as much as one more request in a frame.

import { Client, type ClientDuplexStream, connectivityState, Metadata, type ServiceError, status } from '@grpc/grpc-js';
import { onAbort } from '../../runtime/abort.ts';
import { known } from '../../runtime/assert.ts';
import type { Cancel, Clock } from '../../runtime/clock.ts';
import { InFlight } from '../../runtime/in-flight.ts';
import { type ClientAccess, metadataOf, secureChannel } from '../../runtime/grpc-access.ts';
import { queryService, type RequestFrame, type ResponseFrame, type WireQueryRequest } from './contract.ts';
import { RpcError } from './errors.ts';
import { MAX_FIELDS } from './frame-limits.ts';
import { MAX_MESSAGE_BYTES } from './request-size.ts';
import type { AttemptTrace } from './call-trace.ts';
import { type QueryAnswer, readAnswer, readError } from './wire.ts';

const CHANNEL_OPTIONS = {
  'grpc.max_receive_message_length': MAX_MESSAGE_BYTES,
  'grpc.max_send_message_length': MAX_MESSAGE_BYTES,
  'grpc.keepalive_time_ms': 5_000,
  'grpc.keepalive_timeout_ms': 2_000,
  // A restarted node is back within a second. The default backoff could wait two minutes before it reconnects.
  'grpc.initial_reconnect_backoff_ms': 50,
  'grpc.max_reconnect_backoff_ms': 1_000,
  // Turn off gRPC's retries and channelz, which cost time for each message. Callers do their own retries, and channelz is unused.
  'grpc.enable_retries': 0,
  'grpc.enable_channelz': 0,
};

/** Fields per request, excluding parameters; see SessionRequest and QueryRequest in query.proto. */
const FIELDS_OF_A_REQUEST = 16;
/** A frame is larger than this only if it has a single request. Texts count by their length. */
const LARGE_FRAME_BYTES = 1 << 20;

interface Pending {
  readonly resolve: (answer: QueryAnswer) => void;
  readonly reject: (error: RpcError) => void;
  readonly stopWaiting: Cancel;
  readonly trace: AttemptTrace | undefined;
  sent: boolean;
}

/** A session to one node. Create it with `openSession`. */
export class Session {
  readonly endpoint: string;
  readonly #client: Client;
  readonly #clock: Clock;
  readonly #stream: ClientDuplexStream<RequestFrame, ResponseFrame>;
  readonly #pending = new InFlight<number, Pending>();
  #nextId = 1;
  #outgoing: { id: number; request: WireQueryRequest }[] = [];
  #cancelled: number[] = [];
  #flushScheduled = false;
  #ended: RpcError | undefined;

  constructor(endpoint: string, client: Client, clock: Clock, metadata = new Metadata()) {
    this.endpoint = endpoint;
    this.#client = client;
    this.#clock = clock;
    const { path, requestSerialize, responseDeserialize } = queryService.Session;
    this.#stream = client.makeBidiStreamRequest(path, requestSerialize, responseDeserialize, metadata);
    this.#stream.on('data', (frame: ResponseFrame) => this.#receive(frame));
    this.#stream.on('error', (error: ServiceError) => {
      const code = error.code === status.UNAUTHENTICATED ? 'unauthenticated' : 'connection-lost';
      this.#end(new RpcError(code, `${endpoint}: ${error.details}`, { cause: error }));
    });
    this.#stream.on('end', () => this.#end(new RpcError('connection-lost', `${endpoint} ended the session`)));
  }

  get alive(): boolean {
    return this.#ended === undefined;
  }

  get inFlight(): number {
    return this.#pending.size;
  }

  /**
   * Rejects with RpcError: `attempt-timeout` after `timeoutMs` (> 0), `connection-lost` if the
   * stream breaks, `cancelled` if the signal aborts, or the node's own error.
   */
  submit(request: WireQueryRequest, timeoutMs: number, signal?: AbortSignal, trace?: AttemptTrace): Promise<QueryAnswer> {
    if (this.#ended) return Promise.reject(new RpcError('connect-failed', this.#ended.message, { cause: this.#ended }));
    if (signal?.aborted)
      return Promise.reject(new RpcError('cancelled', 'the request was cancelled before it was sent', { maybeApplied: false }));
    const id = this.#nextId++;
    return new Promise((resolve, reject) => {
      const unlisten = signal && onAbort(signal, () => this.#abandon(id, 'cancelled', 'the caller cancelled'));
      const cancelTimer = this.#clock.schedule(timeoutMs, () =>
        this.#abandon(id, 'attempt-timeout', `${this.endpoint} did not respond within ${Math.round(timeoutMs)} ms`),
      );
      const stopWaiting = () => {
        unlisten?.();
        cancelTimer();
      };
      this.#pending.set(id, { resolve, reject, stopWaiting, trace, sent: false });
      this.#outgoing.push({ id, request });
      this.#scheduleFlush();
    });
  }

  /** Ends the stream and the connection. Requests in progress fail with `connection-lost`. */
  close(): void {
    this.#end(new RpcError('connection-lost', `the session to ${this.endpoint} was closed`));
  }

  #scheduleFlush(): void {
    if (this.#flushScheduled) return;
    this.#flushScheduled = true;
    setImmediate(() => this.#flush());
  }

  #flush(): void {
    this.#flushScheduled = false;
    if (this.#ended || (this.#outgoing.length === 0 && this.#cancelled.length === 0)) return;
    const sent = this.#outgoing.map(({ id }) => known(this.#pending.get(id), 'an abandoned request is not sent'));
    for (const pending of sent) {
      pending.sent = true;
      if (pending.trace !== undefined) pending.trace.frameRequests = sent.length;
    }
    for (const requests of frames(this.#outgoing)) this.#stream.write({ requests });
    if (this.#cancelled.length > 0) this.#stream.write({ cancelled: this.#cancelled });
    this.#outgoing = [];
    this.#cancelled = [];
  }

  #receive(frame: ResponseFrame): void {
    for (const { id, response, error } of frame.responses ?? []) {
      const pending = this.#pending.take(Number(id));
      // Responses to requests that timed out or were cancelled have unknown ids.
      if (pending === undefined) continue;
      pending.stopWaiting();
      pending.trace?.answered();
      if (error) pending.reject(readError(error));
      else pending.resolve(readAnswer(response ?? {}));
    }
  }

  #abandon(id: number, code: 'attempt-timeout' | 'cancelled', message: string): void {
    const pending = this.#pending.take(id);
    if (pending === undefined) return;
    pending.stopWaiting();
    pending.reject(new RpcError(code, message, { maybeApplied: pending.sent }));
    if (pending.sent) {
      this.#cancelled.push(id);
      this.#scheduleFlush();
    } else {
      this.#outgoing = this.#outgoing.filter((waiting) => waiting.id !== id);
    }
  }

  #end(reason: RpcError): void {
    if (this.#ended) return;
    this.#ended = reason;
    for (const pending of this.#pending.takeAll()) {
      pending.stopWaiting();
      pending.reject(
        reason.code === 'unauthenticated'
          ? reason
          : pending.sent
            ? new RpcError('connection-lost', reason.message, { cause: reason })
            : new RpcError('connect-failed', reason.message, { cause: reason }),
      );
    }
    this.#stream.cancel();
    this.#client.close();
  }
}

/** Splits requests into frames that stay below a node's limits for fields and bytes. */
function frames<T extends { readonly request: WireQueryRequest }>(requests: readonly T[]): (readonly T[])[] {
  const divided: T[][] = [];
  let fields = Number.POSITIVE_INFINITY;
  let bytes = 0;
  for (const one of requests) {
    const { query = '', params = [] } = one.request;
    let ownBytes = query.length;
    for (const { textValue, blobValue } of params) ownBytes += textValue?.length ?? blobValue?.byteLength ?? 0;
    if (fields + FIELDS_OF_A_REQUEST + params.length > MAX_FIELDS || bytes + ownBytes > LARGE_FRAME_BYTES) {
      divided.push([]);
      fields = 0;
      bytes = 0;
    }
    fields += FIELDS_OF_A_REQUEST + params.length;
    bytes += ownBytes;
    divided.at(-1)?.push(one);
  }
  return divided;
}

/** The simulation replaces `connectChannel`, so that everything above the socket runs as it is. */
export type ConnectChannel = typeof connectChannel;

/**
 * Connects to `endpoint` ('host:port') and opens a session.
 * @param timeoutMs time for connecting, > 0
 * @throws RpcError `connect-failed`
 */
export async function openSession(
  endpoint: string,
  options: ClientAccess & { clock: Clock; timeoutMs: number; signal?: AbortSignal },
  connect: ConnectChannel = connectChannel,
): Promise<Session> {
  const client = await connect(endpoint, options);
  return new Session(endpoint, client, options.clock, metadataOf(options));
}

/**
 * Connects a gRPC channel to `endpoint`. Fails when a connection is refused, not at the deadline,
 * so that the caller can try another node.
 * @throws RpcError `connect-failed`
 */
export function connectChannel(
  endpoint: string,
  options: Pick<ClientAccess, 'tls'> & { clock: Clock; timeoutMs: number; signal?: AbortSignal },
): Promise<Client> {
  const { clock, signal, tls } = options;
  return new Promise((resolve, reject) => {
    if (signal?.aborted) {
      reject(new RpcError('connect-failed', `the connection to ${endpoint} was cancelled before it was established`));
      return;
    }
    const secure = secureChannel(endpoint, tls);
    const client = new Client(endpoint, secure.credentials, { ...CHANNEL_OPTIONS, ...secure.options });
    const channel = client.getChannel();
    let settled = false;
    const settle = (failure?: string) => {
      if (settled) return;
      settled = true;
      cancelTimer();
      unlisten?.();
      if (failure === undefined) {
        resolve(client);
        return;
      }
      client.close();
      reject(new RpcError('connect-failed', `${endpoint}: ${failure}`));
    };
    // Use the injected clock for the timeout. A deadline of grpc-js is a date, so it would depend on the wall clock.
    const cancelTimer = clock.schedule(options.timeoutMs, () => settle(`no connection within ${options.timeoutMs} ms`));
    const unlisten = signal && onAbort(signal, () => settle('connecting was cancelled'));
    const watch = () => {
      if (settled) return;
      const state = channel.getConnectivityState(true);
      if (state === connectivityState.READY) settle();
      else if (state === connectivityState.TRANSIENT_FAILURE)
        settle(`the connection was refused or broke${tls ? ', or the certificate is not trusted' : ''}`);
      else channel.watchConnectivityState(state, Infinity, watch);
    };
    watch();
  });
}
