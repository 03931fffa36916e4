// One request of the HTTP client and its response. A redirect leads to another hop.
// Each turn of a generator reads first, then runs the users' code, and then writes. So neither a flow nor a write adds
// to the time of a response that has already arrived.

import { systemClock } from '../../../runtime/clock.ts';
import { formatDuration } from '../../../runtime/duration.ts';
import { errorMessage } from '../../../runtime/error-message.ts';
import { sentTraceparent } from '../../../telemetry/sent-context.ts';
import type { Caller } from '../driver.ts';
import { AnswerTooLarge, KeptBody } from '../http/answer-limits.ts';
import { DEADLINE_EXCEEDED, findRedirect, INVALID_RESPONSE, isExpected, unanswered } from '../http/answer.ts';
import type { HttpConnections } from '../http/connections.ts';
import { decompressed } from '../http/decoding.ts';
import type { Outgoing } from '../http/outgoing.ts';
import { type AnswerReader, type Headers, ReadExchange, ShownAnswer } from '../http/read-exchange.ts';
import { httpSpan } from '../http/span.ts';
import type { Answer } from '../operation.ts';
import { adviseOnTimeout, type RequestTimeout } from './client-use.ts';
import type { EventStream } from './event-stream.ts';
import { RequestTrace } from './request-trace.ts';
import type { SharedHttp } from './shared-http.ts';
import type { KeptResponse } from '../response-watcher.ts';

/** HTTP status 206. The body of such a response is not decompressed, because it is only a range of the compressed bytes. */
const PARTIAL_CONTENT = 206;
const EMPTY = Buffer.alloc(0);
const NO_HEADERS: Headers = {};
/** A signal that never aborts, because the client calls `cancel` instead. */
const NEVER = new AbortController().signal;

export interface HopOptions {
  /** Name of the request's span. Default: the method. */
  readonly name: string | undefined;
  readonly timeout: RequestTimeout;
  readonly maxAnswerBytes: number;
  readonly follows: boolean;
  /** Receives the body, which is then not kept. */
  readonly stream: EventStream | undefined;
  /** Whether the body is kept. Default: only with an expected status. */
  readonly keepsBody?: 'always' | 'never';
}

export class Hop implements Caller, AnswerReader {
  /** Hops that got their response in this turn of the event loop. */
  static readonly #responded: Hop[] = [];

  readonly signal: AbortSignal = NEVER;
  readonly traceparent: string | undefined;
  readonly outgoing: Outgoing;
  /** The outcome of the request. The promise never rejects. A redirect that is followed counts as ok. */
  readonly answer: Promise<Answer>;
  /** The HTTP status, or 0 until the response has begun. */
  status = 0;
  headers: Headers = NO_HEADERS;
  body: Buffer = EMPTY;
  /** Where a redirect leads, if it is to be followed. */
  location: string | undefined = undefined;
  /** Time by `Clock.now` at which the request ended. */
  endMs = 0;
  /** The measurements of this hop alone. Undefined until it has ended. */
  measured: Answer['exchange'] = undefined;
  readonly #shared: SharedHttp;
  readonly #options: HopOptions;
  readonly #exchange: ReadExchange;
  readonly #trace: RequestTrace | undefined;
  readonly #shown: ShownAnswer | undefined;
  #resolve!: (answer: Answer) => void;
  #kept: KeptBody | undefined = undefined;
  #stream: EventStream | undefined = undefined;
  /** Undefined until the request has ended. */
  #result: Answer | undefined = undefined;
  #isOver = false;

  /** Sends the request. */
  constructor(shared: SharedHttp, connections: HttpConnections, outgoing: Outgoing, options: HopOptions) {
    const { clock, tracer, transcript } = shared.context;
    this.#shared = shared;
    this.outgoing = outgoing;
    this.#options = options;
    this.answer = new Promise((resolve) => (this.#resolve = resolve));
    this.#trace = RequestTrace.begin(tracer, httpSpan, options.name);
    this.traceparent = sentTraceparent(this.#trace?.context);
    this.#shown = transcript && new ShownAnswer(transcript, outgoing, clock);
    const context = { clock, check: undefined, maxAnswerBytes: options.maxAnswerBytes, loop: tracer?.loop };
    const survey = options.stream === undefined ? shared.context.surveyResponses?.() : undefined;
    const sent = outgoing.withPath(survey?.divert(outgoing));
    this.#exchange = new ReadExchange(context, shared.transport.deadlinesFor(options.timeout.ms), connections, sent, this);
    this.#exchange.readers = this.#shown === undefined ? [this] : [this.#shown, this];
    const substitute = survey?.substitute(outgoing);
    if (substitute !== undefined) {
      this.#replay(substitute);
      return;
    }
    if (survey !== undefined) this.#exchange.readers = [...this.#exchange.readers, survey.watch(outgoing)];
    this.#exchange.start();
  }

  #replay({ status, headers, body }: KeptResponse): void {
    this.began(status, headers);
    this.received(body);
    this.answered(isExpected(this.outgoing, status) ? { outcome: 'ok' } : { outcome: 'fail', code: `HTTP_${status}` });
  }

  cancel(): void {
    if (!this.#isOver) this.#exchange.cancel();
  }

  began(status: number, headers: Headers): void {
    const { follows, stream, maxAnswerBytes, keepsBody } = this.#options;
    this.status = status;
    this.headers = headers;
    if (keepsBody !== undefined) this.#kept = keepsBody === 'always' ? new KeptBody(maxAnswerBytes) : undefined;
    else if (!isExpected(this.outgoing, status)) {
      if (follows) this.location = findRedirect(this.outgoing, status, headers);
    } else if (stream === undefined) this.#kept = new KeptBody(maxAnswerBytes);
    else (this.#stream = stream).began(headers, hasContent(this.outgoing.method, status));
  }

  received(piece: Buffer): void {
    this.#kept?.add(piece);
    this.#stream?.received(piece);
  }

  answered(given: Answer): void {
    this.#isOver = true;
    this.endMs = this.#shared.context.clock.now();
    this.measured = given.exchange;
    const answer = this.#judged(this.#explainTimeout(given));
    this.#kept?.release();
    this.#trace?.end(answer.outcome === 'ok' ? undefined : answer.code, given.exchange);
    this.#shown?.ended(answer);
    this.#result = answer === given || given.exchange === undefined ? answer : { ...answer, exchange: given.exchange };
    if (given.outcome !== 'ok' || given.exchange === undefined) this.#resolve(this.#result);
    else if (Hop.#responded.push(this) === 1) systemClock.scheduleImmediate(Hop.#resumeUsers);
  }

  /**
   * Resumes the users' code after all waiting responses are read. So that code adds nothing to their times, and it runs faster,
   * because no system call between two users empties the CPU's caches.
   */
  static #resumeUsers(this: void): void {
    for (const hop of Hop.#responded.splice(0)) hop.#resolve(hop.#result as Answer);
  }

  #explainTimeout(answer: Answer): Answer {
    if (answer.outcome === 'ok' || answer.code !== DEADLINE_EXCEEDED) return answer;
    const { timeout, stream } = this.#options;
    const problem = stream !== undefined && this.status !== 0 ? 'the stream did not end' : (answer.message ?? 'no response');
    return { ...answer, message: `${problem} within ${formatDuration(timeout.ms)}; ${adviseOnTimeout(timeout)}` };
  }

  #judged(answer: Answer): Answer {
    if (this.#stream !== undefined) return this.#ofStream(this.#stream, answer);
    if (answer.outcome !== 'ok' && (this.#kept === undefined || answer.code !== `HTTP_${this.status}`)) {
      if (this.location !== undefined && answer.code === `HTTP_${this.status}`) return { outcome: 'ok' };
      this.location = undefined;
      return answer;
    }
    const sent = this.#kept?.bytes ?? EMPTY;
    try {
      this.body =
        this.status === PARTIAL_CONTENT ? sent : decompressed(sent, this.headers, this.#options.maxAnswerBytes, 'whole');
      return answer;
    } catch (error) {
      return unanswered(
        this.outgoing,
        error instanceof AnswerTooLarge ? error.code : INVALID_RESPONSE,
        true,
        errorMessage(error),
      );
    }
  }

  #ofStream(stream: EventStream, answer: Answer): Answer {
    if (stream.end(answer.outcome === 'ok')) return { outcome: 'ok' };
    if (stream.problem !== undefined && stream.thrown === undefined)
      return unanswered(this.outgoing, stream.problem.code, true, stream.problem.message);
    return stream.thrown === undefined
      ? answer
      : unanswered(this.outgoing, 'CHECK_FAILED', true, errorMessage(stream.thrown.error));
  }
}

/** Whether a response can have a streamed body. A server of events sends 204 to say that there are no more events. */
function hasContent(method: string, status: number): boolean {
  return method !== 'HEAD' && status < 300 && status !== 204 && status !== 205;
}
