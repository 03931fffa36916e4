// The server's side of a session. Requests of a frame run concurrently. Responses that are ready in the same turn of the event
// loop share a frame.

import { type ServerDuplexStream, status } from '@grpc/grpc-js';
import { reusableController } from '../../runtime/abort.ts';
import { queryService, type RequestFrame, type ResponseFrame, type WireInteger, type WireQueryRequest } from './contract.ts';
import { RpcError, toRpcError } from './errors.ts';
import type { QueryBackend } from './backend.ts';
import { readQuery, writeAnswer, writeError } from './wire.ts';

/** Limit on the requests in progress on one session, to bound memory. */
const MAX_IN_FLIGHT = 8_192;
const MAX_SPARE = 256;

/** Backpressure: a client's further reads are delayed while this many bytes of responses have not reached the client. */
const UNREAD_BYTES = 4 << 20;
/**
 * A client with this many bytes of unread responses is disconnected. Delaying its reads is not enough, because the writes that
 * are already in the log still produce responses.
 */
const MAX_UNREAD_BYTES = 64 << 20;

/** Larger frames are divided, because clients limit the size of a message. */
const LARGE_FRAME_BYTES = 8 << 20;

const { responseSerialize } = queryService.Session;

type Response = NonNullable<ResponseFrame['responses']>[number];

export function serveSession(call: ServerDuplexStream<RequestFrame, Buffer>, backend: QueryBackend): void {
  const session = new Session(call, backend);
  call.on('data', (frame: RequestFrame) => session.receive(frame));
  for (const event of ['end', 'cancelled', 'error']) call.on(event, () => session.end());
}

class Session {
  readonly #call: ServerDuplexStream<RequestFrame, Buffer>;
  readonly #backend: QueryBackend;
  readonly #called: string;
  readonly #inFlight = new Map<WireInteger, AbortController>();
  /** Controllers of finished requests, for reuse. They are costly to create, and few are ever aborted. */
  readonly #spare: AbortController[] = [];
  #ready: Response[] = [];
  #unreadBytes = 0;
  #waitingForRoom: (() => void)[] = [];
  #paused = false;
  #ended = false;

  constructor(call: ServerDuplexStream<RequestFrame, Buffer>, backend: QueryBackend) {
    this.#call = call;
    this.#backend = backend;
    this.#called = call.getHost();
  }

  receive({ cancelled, requests }: RequestFrame): void {
    for (const id of cancelled ?? []) this.#inFlight.get(id)?.abort(new RpcError('cancelled', 'the caller cancelled'));
    for (const { id, request } of requests ?? []) this.#begin(id ?? 0, request ?? {});
  }

  end(): void {
    if (this.#ended) return;
    this.#ended = true;
    for (const controller of this.#inFlight.values()) controller.abort(new RpcError('cancelled', 'the session ended'));
    this.#inFlight.clear();
    this.#taken(0);
    this.#call.end();
  }

  #begin(id: WireInteger, request: WireQueryRequest): void {
    const refusal = this.#refusalOf(id);
    if (refusal !== undefined) return this.#respond({ id, error: writeError(refusal) });
    void this.#execute(id, request);
  }

  #refusalOf(id: WireInteger): RpcError | undefined {
    if (this.#inFlight.size >= MAX_IN_FLIGHT)
      return new RpcError('overloaded', `this session has reached its limit of ${MAX_IN_FLIGHT} requests in progress`);
    if (this.#inFlight.has(id))
      return new RpcError('invalid-request', `request id ${id} is already in use`, { maybeApplied: true });
    return undefined;
  }

  async #execute(id: WireInteger, request: WireQueryRequest): Promise<void> {
    const controller = this.#spare.pop() ?? reusableController();
    const { signal } = controller;
    this.#inFlight.set(id, controller);
    const context = {
      signal,
      context: request.context ?? {},
      traceparent: request.traceparent,
      called: this.#called,
      room: this.#room,
    };
    try {
      this.#respond({ id, response: writeAnswer(await this.#backend.execute(readQuery(request), context)) });
    } catch (error) {
      this.#respond({ id, error: writeError(toRpcError(error)) });
    }
    this.#inFlight.delete(id);
    if (!signal.aborted && this.#spare.length < MAX_SPARE) this.#spare.push(controller);
  }

  #respond(response: Response): void {
    if (this.#ended) return;
    this.#ready.push(response);
    if (this.#ready.length === 1) setImmediate(() => this.#send(this.#ready.splice(0)));
  }

  #send(responses: readonly Response[]): void {
    if (this.#ended) return;
    const frame = responseSerialize({ responses });
    if (frame.length > LARGE_FRAME_BYTES && responses.length > 1) {
      const middle = responses.length >> 1;
      this.#send(responses.slice(0, middle));
      this.#send(responses.slice(middle));
      return;
    }
    this.#unreadBytes += frame.length;
    const accepted = this.#call.write(frame, () => this.#taken(frame.length));
    if (this.#unreadBytes > MAX_UNREAD_BYTES) {
      const details = `the client has left ${MAX_UNREAD_BYTES} bytes of responses unread`;
      this.#call.emit('error', Object.assign(new Error(details), { code: status.RESOURCE_EXHAUSTED, details }));
    } else if (!accepted) this.#pause();
  }

  /** Takes no more requests until the client has read its responses. */
  #pause(): void {
    if (this.#paused) return;
    this.#paused = true;
    this.#call.pause();
    this.#call.once('drain', () => {
      this.#paused = false;
      this.#call.resume();
    });
  }

  /**
   * Returns a promise that resolves when the client has read enough responses for another read to begin. Returns undefined if it
   * may begin at once.
   */
  readonly #room = (): Promise<void> | undefined => {
    if (this.#unreadBytes < UNREAD_BYTES || this.#ended) return undefined;
    return new Promise((resolve) => this.#waitingForRoom.push(resolve));
  };

  #taken(bytes: number): void {
    this.#unreadBytes -= bytes;
    if (this.#unreadBytes >= UNREAD_BYTES && !this.#ended) return;
    for (const resolve of this.#waitingForRoom.splice(0)) resolve();
  }
}
