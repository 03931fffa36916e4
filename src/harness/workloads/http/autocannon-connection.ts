// One client of autocannon: a connection, renewed when it breaks, and its requests.
//
// autocannon 9 does not count lost requests, and keeps its parser's state when a connection breaks. The rest of a truncated
// response then swallows the next response, and all later responses are matched to earlier requests. So we replace two of the
// client's methods, `_connect` and `_doRequest`. The version is pinned, and autocannon-internals.test.ts tests each private part
// that we use.

import type { EventEmitter } from 'node:events';
import type { Socket } from 'node:net';
import { known } from '../../../runtime/assert.ts';
import type { Cancel, Clock } from '../../../runtime/clock.ts';
import { REFUSED_PAUSE_MS } from '../executors/closed-loop.ts';
import type { Answer } from '../operation.ts';
import type { BodyWatcher } from './body-watcher.ts';
import type { Headers } from './read-exchange.ts';
import type { ValidHttp } from './options.ts';
import { answered, codeOf, DEADLINE_EXCEEDED, INVALID_RESPONSE, unanswered } from './answer.ts';

export interface AutocannonClient extends EventEmitter {
  /** autocannon's timer, which breaks the connection some time after the last request. Set at the end of the constructor. */
  timeoutTicker: { reschedule(timeoutMs: number): void; clear(): void } | undefined;
  readonly secure: boolean;
  readonly destroyed: boolean;
  readonly conn: Socket | undefined;
  readonly parser: Parser;
  readonly pipelinedRequests: { addBody(piece: Buffer): void; clear(): void; terminateRequest(): object | undefined };
  /** Connects, and sends as many requests as are pipelined. */
  _connect(): void;
  /** Sends the next request. Called once for each response. */
  _doRequest(): void;
  destroy(): void;
}

interface Parser {
  readonly type: string;
  readonly hadError: boolean;
  readonly headerSize: number;
  /** The line that is being read: of a header, a chunk or a trailer. */
  readonly line: string;
  /** Trailer names and values, alternating. */
  readonly trailers: readonly string[];
  /** Call it at the end of a connection. It completes a response that has no length. */
  finish(): void;
  reinitialize(type: string): void;
}

export interface ConnectionOptions {
  readonly request: ValidHttp;
  /** Returns a watcher for the body of a successful response, if it needs one. */
  readonly watchBody: (headers: Headers) => BodyWatcher | undefined;
  readonly timeoutMs: number;
  readonly clock: Clock;
  /** Called before each request. See `Saturate`. */
  readonly begin: () => ((answer: Answer) => void) | undefined;
  readonly onClosed: () => void;
}

interface ResponseHead {
  readonly shouldKeepAlive: boolean;
  readonly statusCode: number;
  /** Names and values, alternating. */
  readonly headers: readonly string[];
}

interface Pending {
  readonly settle: (answer: Answer) => void;
  readonly sentMs: number;
  /**
   * Number of data chunks that the connection had received when this request was sent. Used to detect a response that arrived
   * before its request.
   */
  readonly sentAfter: number;
}

const LARGEST_HEADERS_BYTES = 80 << 10;

/** Placeholder request for a response that matches no request. */
const NO_REQUEST = { req: undefined, bytes: 0, body: '', headers: { statusCode: 0, headers: [] }, duration: 0 };

export class AutocannonConnection {
  readonly #client: AutocannonClient;
  readonly #options: ConnectionOptions;
  readonly #connect: () => void;
  readonly #send: () => void;
  /** Requests in flight, oldest first, because responses come in the order of the requests. */
  #pending: Pending[] = [];
  #state = freshState();
  #watcher: BodyWatcher | undefined;
  #cancelPause: Cancel | undefined;
  #cancelDeadline: Cancel | undefined;

  constructor(client: AutocannonClient, options: ConnectionOptions) {
    this.#client = client;
    this.#options = options;
    this.#connect = client._connect.bind(client);
    this.#send = client._doRequest.bind(client);
  }

  /** Replaces the client's methods. Call it in the client's constructor, before the client connects. */
  attach(): void {
    const client = this.#client;
    client._connect = () => this.#reconnect();
    client._doRequest = () => this.#sendNext();
    const { pipelinedRequests: requests } = client;
    requests.addBody = (piece) => this.#watcher?.received(piece);
    const terminateRequest = requests.terminateRequest.bind(requests);
    requests.terminateRequest = () => terminateRequest() ?? NO_REQUEST;
    client.on('headers', ({ shouldKeepAlive, statusCode, headers }: ResponseHead) => {
      this.#state.saidClose = !shouldKeepAlive;
      this.#watcher?.end();
      this.#watcher = statusCode < 300 ? this.#options.watchBody(contentHeaders(headers)) : undefined;
    });
    client.on('response', (status: number) => this.#receive(status));
    client.on('connError', (error: Error) => {
      this.#state.failure = codeOf(error);
    });
    client.once('done', () => {
      this.#cancelPause?.();
      this.#cancelDeadline?.();
      this.#watcher?.end();
      this.#options.onClosed();
    });
  }

  #sendNext(): void {
    // Send nothing on a connection that is ending. The connection that replaces it sends the next request.
    if (this.#state.over || this.#state.saidClose) return;
    const settle = this.#options.begin();
    if (settle !== undefined) {
      this.#pending.push({ settle, sentMs: this.#options.clock.now(), sentAfter: this.#state.pieces });
      if (this.#cancelDeadline === undefined) this.#watchDeadline(this.#options.timeoutMs);
      this.#send();
    } else if (this.#pending.length === 0) this.#client.destroy();
  }

  #receive(status: number): void {
    const state = this.#state;
    const [oldest] = this.#pending;
    // Treat the response as invalid if no request is pending, if it arrived before its request was sent, or if it is a 1xx.
    if (oldest === undefined || (oldest.sentAfter === state.pieces && !state.over) || status < 200) {
      state.invalid = true;
      state.over = true;
      return;
    }
    this.#pending.shift();
    state.answers++;
    const { request } = this.#options;
    const answer = answered(request, status);
    const problem = this.#watcher?.end();
    this.#watcher = undefined;
    oldest.settle(answer.outcome === 'ok' && problem ? unanswered(request, problem.code, true, problem.message) : answer);
  }

  /** Starts the connection's single timer. When it fires, it checks the deadline of the oldest request. */
  #watchDeadline(inMs: number): void {
    const { clock, timeoutMs } = this.#options;
    this.#cancelDeadline = clock.schedule(inMs, () => {
      this.#cancelDeadline = undefined;
      const [oldest] = this.#pending;
      if (oldest === undefined) return;
      const leftMs = oldest.sentMs + timeoutMs - clock.now();
      if (leftMs > 0) this.#watchDeadline(leftMs);
      else this.#reconnect(DEADLINE_EXCEEDED);
    });
  }

  /** Replaces the connection, or makes the first one. */
  #reconnect(reason?: string): void {
    if (this.#cancelPause !== undefined) return;
    const client = this.#client;
    const { conn } = client;
    if (conn === undefined) {
      // Disable autocannon's own timeout timer. That timer counts from the last request, and causes warnings about negative times
      // when it fires late.
      client.timeoutTicker?.clear();
      client.timeoutTicker = { reschedule() {}, clear() {} };
      this.#makeConnection();
      return;
    }
    const state = this.#state;
    state.over = true;
    if (conn.readableEnded) client.parser.finish();
    leave(conn);
    client.parser.reinitialize(client.parser.type);
    client.pipelinedRequests.clear();
    this.#giveUp(reason ?? state.failure ?? 'ECONNRESET');
    if (state.answers > 0) this.#makeConnection();
    // Wait before reconnecting, as other closed loops do after a refused request. See REFUSED_PAUSE_MS.
    else this.#cancelPause = this.#options.clock.schedule(REFUSED_PAUSE_MS, () => this.#makeConnection());
  }

  #giveUp(code: string): void {
    const { connected, saidClose } = this.#state;
    const lost = this.#pending;
    this.#pending = [];
    // After a response that announces the end of the connection, a server processes no more requests (RFC 9112, section 9.6).
    for (const { settle } of lost) settle(unanswered(this.#options.request, code, connected && !saidClose));
  }

  #makeConnection(): void {
    this.#cancelPause = undefined;
    const state = freshState();
    this.#state = state;
    this.#connect();
    const conn = known(this.#client.conn, 'autocannon has made a connection');
    conn.once(this.#client.secure ? 'secureConnect' : 'connect', () => (state.connected = true));
    conn.prependListener('data', () => state.pieces++);
    conn.on('data', () => this.#inspect(conn));
  }

  /** Destroys the connection after an invalid response. autocannon ignores parse errors, and would wait for the timeout. */
  #inspect(conn: Socket): void {
    const { parser } = this.#client;
    const keptBytes = parser.trailers.reduce((sum, text) => sum + text.length, parser.line.length);
    if (!this.#state.invalid && !parser.hadError && Math.max(parser.headerSize, keptBytes) <= LARGEST_HEADERS_BYTES) return;
    conn.destroy(Object.assign(new Error('the server sent an invalid response'), { code: INVALID_RESPONSE }));
  }
}

/** Returns the headers that say how to read the body. */
function contentHeaders(all: ResponseHead['headers']): Headers {
  const found: Record<string, string | undefined> = {};
  for (let at = 0; at < all.length; at += 2) {
    const name = all[at] as string;
    if (/^content-(?:type|encoding)$/i.test(name)) found[name.toLowerCase()] = all[at + 1];
  }
  return found;
}

/** Destroys a connection and removes its listeners, so that its late events do not count for the next connection. */
function leave(conn: Socket): void {
  for (const event of ['data', 'end', 'error']) conn.removeAllListeners(event);
  conn.on('error', () => {});
  conn.destroy();
}

function freshState() {
  return {
    connected: false,
    pieces: 0,
    answers: 0,
    /** Whether the last response announced the end of the connection. */
    saidClose: false,
    /** Whether a response arrived that matches no request. */
    invalid: false,
    over: false,
    failure: undefined as string | undefined,
  };
}
