// One HTTP request and its response. A connection drives it through callbacks. Loads make tens of thousands of exchanges a
// second, so an exchange has no promise, closure or timer of its own.

import type { Clock } from '../../../runtime/clock.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import type { BusyLoop } from '../../../telemetry/busy-loop.ts';
import { type Deadlines, Timed } from '../../../runtime/deadlines.ts';
import type { Answer, Exchange } from '../operation.ts';
import type { Caller } from '../driver.ts';
import type { HttpAnswer } from './inputs.ts';
import { AnswerRoom, AnswerTooLarge, KeptBody } from './answer-limits.ts';
import type { HttpConnection, HttpConnections, Waiting } from './connections.ts';
import type { BodyProblem, BodyWatcher } from './body-watcher.ts';
import type { HttpCheck } from './check.ts';
import { decompressed } from './decoding.ts';
import { EncodingWatcher } from './encoding-watcher.ts';
import type { Controller } from './http1/client.ts';
import type { Http2Handler } from './http2/call.ts';
import type { Outgoing } from './outgoing.ts';
import {
  answered,
  CANCELLED,
  codeOf,
  DEADLINE_EXCEEDED,
  EXPLANATION_BYTES,
  findRedirect,
  INVALID_RESPONSE,
  isExpected,
  messageOf,
  unanswered,
} from './answer.ts';

export interface ExchangeContext {
  readonly clock: Clock;
  /** Measures how busy this thread's event loop is. Undefined if nothing is traced. */
  readonly loop?: BusyLoop | undefined;
  /** Checks responses with an expected status. Without a check, bodies are not kept in memory. */
  readonly check: HttpCheck | undefined;
  /** Is asked for each expected response with a status from 200 to 299. */
  readonly watchBody?: ((request: Outgoing, headers: HttpAnswer['headers']) => BodyWatcher | undefined) | undefined;
  /** Decompresses bodies that no `check` receives, to see whether they are valid. Default false. */
  readonly verifiesEncoding?: boolean;
  /** Limit for a body that `check` receives, as sent and decompressed. */
  readonly maxAnswerBytes: number;
}

/** Error codes that mean that the server had closed the connection. */
const CLOSED: ReadonlySet<string> = new Set(['ECONNRESET', 'EPIPE']);
/** Ends a request whose outcome is already reported. One error serves all, because a stack trace costs as much as a request. */
const ABANDONED = new Error('the request was cancelled');
const NO_HEADERS: HttpAnswer['headers'] = {};
const CLOSES_AFTER_EACH = "; if the server closes after each response, send the header 'connection: close'";

/** HTTP status 206. The body of such a response is not decompressed, because it is only a range of the compressed bytes. */
const PARTIAL_CONTENT = 206;

export interface HttpCaller extends Caller {
  /**
   * Called instead of `answered` for a redirect whose status the request does not expect. Only callers that follow redirects have
   * this method.
   */
  redirected?(status: number, location: string, exchange: Exchange): void;
  /** Sees each piece of the body. */
  sawPiece?(piece: Buffer): void;
}

export class HttpExchange extends Timed implements Waiting, Http2Handler {
  readonly #context: ExchangeContext;
  readonly #deadlines: Deadlines;
  readonly #connections: HttpConnections;
  readonly #outgoing: Outgoing;
  readonly #caller: HttpCaller;
  readonly #beganMs: number;
  #connection: HttpConnection | undefined = undefined;
  #controller: Controller | undefined = undefined;
  /** When the first byte of the request was sent. Undefined until then. */
  #sentMs: number | undefined = undefined;
  /** When the first byte of the last attempt was sent. */
  #sentAgainMs = 0;
  /** Milliseconds for which the last attempt was written, if that ended before the response began. */
  #sendMs: number | undefined = undefined;
  #firstByteMs: number | undefined = undefined;
  #status = 0;
  #serverTiming: string | undefined = undefined;
  #headers = NO_HEADERS;
  /** Target of a redirect that the caller follows. */
  #location: string | undefined = undefined;
  /** The response body, kept for the check. */
  #body: KeptBody | undefined = undefined;
  /** Beginning of the body of an error response, where most services explain the error. */
  #explanation: KeptBody | undefined = undefined;
  #watcher: BodyWatcher | undefined = undefined;
  /** Milliseconds for which the connection was idle before the last attempt. */
  #idleMs = 0;
  /** Error that ended the first attempt, if there is a second. */
  #closed: Error | undefined = undefined;
  #resent = 0;
  #isOver = false;

  constructor(
    context: ExchangeContext,
    deadlines: Deadlines,
    connections: HttpConnections,
    outgoing: Outgoing,
    caller: HttpCaller,
  ) {
    super();
    this.#context = context;
    this.#deadlines = deadlines;
    this.#connections = connections;
    this.#outgoing = outgoing;
    this.#caller = caller;
    this.#beganMs = context.clock.now();
  }

  get signal(): AbortSignal {
    return this.#caller.signal;
  }

  /** Sends the request. Never calls `caller.answered` synchronously. */
  start(): void {
    this.#deadlines.add(this, this.#beganMs);
    this.#connections.take(this);
  }

  connected(connection: HttpConnection): void {
    this.#connection = connection;
    this.#send(connection);
  }

  #send(connection: HttpConnection): void {
    connection.send(this.#outgoing, this.#caller.traceparent, this);
  }

  onRequestStart(controller: Controller): void {
    this.#controller = controller;
    this.#sentAgainMs = this.#context.clock.now();
    this.#sentMs ??= this.#sentAgainMs;
    this.#idleMs = this.#connection?.began(this.#sentAgainMs) ?? 0;
    if (this.#closed !== undefined) this.#resent = 1;
    // The request was abandoned while its connection was being made.
    if (this.#isOver) controller.abort(ABANDONED);
  }

  onRequestSent(): void {
    if (this.#firstByteMs === undefined) this.#sendMs = this.#context.clock.now() - this.#sentAgainMs;
  }

  onRequestRefused(): void {
    this.#connection?.ended(this.#context.clock.now());
    this.#controller = undefined;
    this.#sentMs = undefined;
  }

  onResponseStarted(): void {
    this.#firstByteMs ??= this.#context.clock.now();
  }

  onResponseStart(_controller: Controller, status: number, headers: HttpAnswer['headers']): void {
    this.#status = status;
    if (this.#caller.redirected !== undefined) this.#location = findRedirect(this.#outgoing, status, headers);
    this.#serverTiming = headers['server-timing']?.toString();
    if (status >= 200 && status < 300 && isExpected(this.#outgoing, status))
      this.#watcher = this.#context.watchBody?.(this.#outgoing, headers);
    const encoding = this.#context.verifiesEncoding === true ? headers['content-encoding'] : undefined;
    if (encoding !== undefined && status !== PARTIAL_CONTENT && isExpected(this.#outgoing, status))
      this.#watcher = new EncodingWatcher(String(encoding), this.#context.maxAnswerBytes, this.#watcher);
    if (this.#context.check === undefined && status < 300) return;
    this.#headers = { ...headers };
    if (!isExpected(this.#outgoing, status)) this.#explanation = status < 400 ? undefined : new KeptBody(EXPLANATION_BYTES);
    else if (this.#context.check !== undefined) this.#body = new KeptBody(this.#context.maxAnswerBytes);
  }

  onResponseData(controller: Controller, piece: Buffer): void {
    this.#explanation?.addBeginning(piece);
    this.#watcher?.received(piece);
    this.#caller.sawPiece?.(piece);
    try {
      this.#body?.add(piece);
    } catch (error) {
      controller.abort(error as AnswerTooLarge);
    }
  }

  onResponseEnd(): void {
    const nowMs = this.#context.clock.now();
    this.#connection?.responded(nowMs);
    const problem = this.#endWatching();
    if (problem !== undefined) this.#end(unanswered(this.#outgoing, problem.code, true, problem.message), nowMs);
    else this.#end(answered(this.#outgoing, this.#status, this.#explanation?.bytes, this.#headers), nowMs);
  }

  #endWatching(): BodyProblem | undefined {
    const watcher = this.#watcher;
    this.#watcher = undefined;
    return watcher?.end();
  }

  onResponseError(_controller: Controller | null, error: Error): void {
    const nowMs = this.#context.clock.now();
    if (this.#controller !== undefined) this.#connection?.ended(nowMs);
    // Defer the failure, because the caller may send its next request on this connection at once, while the client has not
    // finished handling the error.
    queueMicrotask(() => this.#fail(error, nowMs));
  }

  #fail(latest: Error, nowMs: number): void {
    if (this.#isOver) return;
    // If the second attempt could not even connect, report the error that ended the first attempt.
    const error = this.#controller === undefined ? (this.#closed ?? latest) : latest;
    const code = codeOf(error);
    const isLost = this.#firstByteMs === undefined && (CLOSED.has(code) || code === 'ECONNREFUSED');
    const closesAfterEach = isLost && this.#connection?.lost(nowMs) === true;
    if (this.#connection !== undefined && isLost && this.#mayBeSentAgain(closesAfterEach, nowMs)) {
      this.#closed = error;
      this.#controller = undefined;
      this.#send(this.#connection);
      return;
    }
    const message = messageOf(error, this.#status) + (closesAfterEach ? CLOSES_AFTER_EACH : '');
    this.#end(unanswered(this.#outgoing, code, this.#sentMs !== undefined, message));
  }

  timeIsUp(): void {
    this.#giveUp(DEADLINE_EXCEEDED);
  }

  /** Ends the request with a timeout now, before its own deadline. */
  expire(): void {
    this.#deadlines.remove(this);
    if (!this.#isOver) this.timeIsUp();
  }

  cancel(): void {
    this.#deadlines.remove(this);
    this.#giveUp(CANCELLED);
  }

  /**
   * Whether the server had closed the idle connection before the request arrived, or closes after each response. A GET or HEAD
   * may then be sent once more on a new connection (RFC 9112, section 9.3.1).
   */
  #mayBeSentAgain(closesAfterEach: boolean, nowMs: number): boolean {
    if (!this.#outgoing.canRepeat || this.#controller === undefined) return false;
    if (closesAfterEach) return this.#closed === undefined;
    // Ask also after a second attempt, because a hang-up on its new connection shows that the server drops requests.
    return this.#connections.idleCloses.wasIdle(this.#idleMs, this.#sentAgainMs, nowMs) && this.#closed === undefined;
  }

  #giveUp(code: string): void {
    const [connection, controller] = [this.#connection, this.#controller];
    const begun = this.#status === 0 ? undefined : `a response with status ${this.#status} began and did not end`;
    const answer = unanswered(this.#outgoing, code, this.#sentMs !== undefined, begun);
    const exchange = this.#measured(this.#context.clock.now());
    this.#close();
    if (connection === undefined) this.#connections.leave(this);
    else if (controller === undefined) this.#connections.withdraw(connection, this);
    else {
      controller.abort(ABANDONED);
      this.#connections.giveBack(connection);
    }
    this.#tell({ ...answer, exchange });
  }

  #end(answer: Answer, nowMs = this.#context.clock.now()): void {
    const exchange = this.#measured(nowMs);
    const body = answer.outcome === 'ok' ? this.#body?.bytes : undefined;
    this.#close();
    this.#deadlines.remove(this);
    if (this.#connection !== undefined) this.#connections.giveBack(this.#connection);
    const { check } = this.#context;
    if (this.#location !== undefined && answer.outcome !== 'ok' && answer.code === `HTTP_${this.#status}`)
      this.#caller.redirected?.(this.#status, this.#location, exchange);
    else if (answer.outcome !== 'ok') this.#tell({ ...answer, exchange });
    else if (check === undefined) this.#tell({ outcome: 'ok', exchange });
    else this.#judge(check, body ?? Buffer.alloc(0), (judged) => this.#tell({ ...judged, exchange }));
  }

  #close(): void {
    this.#endWatching();
    this.#body?.release();
    this.#explanation?.release();
    this.#body = undefined;
    this.#explanation = undefined;
    this.#isOver = true;
  }

  #judge(check: HttpCheck, sent: Buffer, done: (answer: Answer) => void): void {
    const [status, headers] = [this.#status, this.#headers];
    const { maxAnswerBytes } = this.#context;
    // An async check holds the body while it waits, so the body counts towards the memory limit until the check has finished.
    const room = new AnswerRoom(maxAnswerBytes);
    let body = sent;
    try {
      if (status !== PARTIAL_CONTENT) body = decompressed(sent, headers, maxAnswerBytes, 'whole');
      room.take(body.length);
    } catch (error) {
      const code = error instanceof AnswerTooLarge ? error.code : INVALID_RESPONSE;
      done(unanswered(this.#outgoing, code, true, errorMessage(error)));
      return;
    }
    check(this.#outgoing, { status, headers, body, compressed: body === sent ? undefined : sent }, (judged) => {
      room.release();
      done(judged);
    });
  }

  /** Reports the outcome. The caller's errors are rethrown later, because the client would take them for a failed request. */
  #tell(answer: Answer): void {
    try {
      this.#caller.answered(answer);
    } catch (error) {
      queueMicrotask(() => {
        throw error;
      });
    }
  }

  #measured(nowMs: number): Exchange {
    const connection = this.#connection;
    const { line } = this.#outgoing;
    if (connection === undefined) return { waitMs: nowMs - this.#beganMs, line };
    const { connectMs, tlsMs } = connection;
    connection.connectMs = undefined;
    connection.tlsMs = undefined;
    const firstByteMs = this.#firstByteMs;
    return {
      waitMs: Math.max(0, (this.#sentMs ?? nowMs) - this.#beganMs - (connectMs ?? 0) - (tlsMs ?? 0)),
      connectMs,
      tlsMs,
      sendMs: this.#sendMs,
      firstByteMs: firstByteMs === undefined ? undefined : firstByteMs - this.#sentAgainMs,
      bodyMs: firstByteMs === undefined ? undefined : nowMs - firstByteMs,
      bytesSent: connection.takeBytesWritten(),
      bytesReceived: connection.takeBytesRead(),
      resent: this.#resent,
      line,
      status: this.#status === 0 ? undefined : this.#status,
      serverTiming: this.#serverTiming,
      loopMs: this.#context.loop?.look(this.#context.clock.wallTime()),
    };
  }
}
