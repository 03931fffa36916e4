// Splits a streamed response into events.

import { AsyncLocalStorage } from 'node:async_hooks';
import { createParser, type EventSourceMessage } from 'eventsource-parser';
import { isJson } from '../../../runtime/attempt.ts';
import { hideSecrets } from '../../../runtime/secrets.ts';
import { AnswerRoom, AnswerTooLarge } from '../http/answer-limits.ts';
import { INVALID_RESPONSE } from '../http/answer.ts';
import type { Headers } from '../http/read-exchange.ts';
import type { StreamEvent, StreamOptions } from './inputs.ts';
import { isEndEvent, isErrorEvent, isHtmlPage } from './stream-errors.ts';
import { isCounted, STREAM_ERROR, type StreamTimes, TRUNCATED_STREAM } from './stream-times.ts';

/** Data of the event that ends a stream of OpenAI's API, and of APIs that copy it. It carries no content. */
const DONE = '[DONE]';
/** Memory that a kept event takes besides its data, so that empty events count towards the size limit too. */
const BYTES_PER_EVENT = 100;
/** Number of characters to keep from the end of a stream: enough to see whether the stream ended inside the name of a field. */
const TAIL_LENGTH = '\nevent'.length;

/** Error code of a stream that ended without any event. */
const EMPTY_STREAM = 'EMPTY_STREAM';
/** Error code of an HTML page in place of a stream. */
const NOT_A_STREAM = 'NOT_A_STREAM';
const HTML_PAGE = "the response is an HTML page, such as a login, and not a stream of events; format: 'pieces' accepts that";
/** Number of characters of an error event that are searched for secrets, and that are then quoted. */
const QUOTED = { searched: 4_000, shown: 200 };

export interface StreamProblem {
  readonly code: string;
  readonly message: string;
}

export const FORMATS: readonly unknown[] = ['sse', 'lines', 'pieces'] satisfies StreamOptions['format'][];

export class EventStream {
  readonly kept: StreamEvent[] = [];
  /** Whether `events` or `onEvent` has stopped the stream. The connection is then closed, which is not a failure. */
  isStopped = false;
  /** The error that `counts` or `onEvent` has thrown, if any. */
  thrown: { readonly error: unknown } | undefined;
  /** Set by `end` if the response was complete, but its events were not. */
  problem: StreamProblem | undefined;
  /** Set by `end` if the stream has succeeded, but probably should not have. */
  hint: string | undefined;
  readonly #options: StreamOptions;
  readonly #counts: StreamOptions['counts'];
  readonly #onEvent: StreamOptions['onEvent'];
  readonly #times: StreamTimes;
  readonly #maxBytes: number;
  readonly #room: AnswerRoom;
  readonly #decoder = new TextDecoder();
  #feed: (text: string) => void = () => {};
  /** Handles the end of a complete response. Returns a message if the response ended inside an event. */
  #finish: () => string | undefined = () => undefined;
  #needsEvents = true;
  /** Beginning of a line whose end has not arrived. */
  #rest = '';
  #firstLine: string | undefined;
  #headers: Headers = {};
  /** Whether the body is an HTML page. Undefined until its first text has arrived. */
  #isPage: boolean | undefined;
  #hasEvents = false;
  /** The data of the latest error event, unless an event that counts has followed it. */
  #error: string | undefined;

  constructor(options: StreamOptions, times: StreamTimes, maxBytes: number) {
    this.#options = options;
    // Bind `onEvent` to the current async context. Otherwise it would run in the context of the iteration that opened the
    // connection.
    this.#onEvent = typeof options.onEvent === 'function' ? AsyncLocalStorage.bind(options.onEvent) : options.onEvent;
    this.#counts = options.counts && AsyncLocalStorage.bind(options.counts);
    this.#times = times;
    this.#maxBytes = maxBytes;
    this.#room = new AnswerRoom(maxBytes);
  }

  /**
   * Chooses the parser from the response headers.
   * @param needsEvents false if the status or the method rules out a stream, as 204 and HEAD do
   */
  began(headers: Headers, needsEvents = true): void {
    this.#needsEvents = needsEvents;
    this.#headers = headers;
    const coding = /gzip|deflate|br|zstd/i.exec(String(headers['content-encoding']))?.[0];
    if (coding !== undefined)
      throw Object.assign(
        new Error(
          `the stream is compressed with ${coding}, so its events cannot be timed: turn off the server's compression for this route`,
        ),
        {
          code: INVALID_RESPONSE,
        },
      );
    const type = String(headers['content-type']);
    const { format = /text\/event-stream/i.test(type) ? 'sse' : /json/i.test(type) ? 'lines' : 'pieces' } = this.#options;
    if (format === 'sse') this.#readServerSentEvents();
    else if (format === 'lines') {
      this.#feed = (text) => this.#lines(text);
      this.#finish = () => this.#finishLines(/json/i.test(type));
    } else this.#feed = (text) => void (text !== '' && this.#emit(text));
  }

  /** Takes the next piece of the body. Throws if the request must end. */
  received(piece: Buffer): void {
    this.#times.arrived();
    const text = this.#decoder.decode(piece, { stream: true });
    if (this.#isPage === undefined && text.trim() !== '')
      this.#isPage = this.#options.format !== 'pieces' && isHtmlPage(text, String(this.#headers['content-type']));
    if (!this.#isWrongPage) this.#feed(text);
    if (this.isStopped || this.thrown !== undefined) throw new Error('the client has stopped reading the event stream');
  }

  /** Whether the body is an HTML page that the server does not stream, or that cannot have the format that the user gave. */
  get #isWrongPage(): boolean {
    return this.#isPage === true && (this.#headers['content-length'] !== undefined || this.#options.format !== undefined);
  }

  /** Must be called when the response has ended, also after a failure. Returns whether the stream counts as ok. */
  end(isWhole: boolean): boolean {
    try {
      if (isWhole && !this.isStopped) this.problem = this.#findProblem(this.#finish());
      else if (this.isStopped && this.#error !== undefined) this.problem = this.#findProblem(undefined);
    } catch (error) {
      this.thrown = { error };
    }
    this.#room.release();
    const isGood = (isWhole || this.isStopped) && this.thrown === undefined && this.problem === undefined;
    if (!isGood) return false;
    this.#times.succeeded();
    if (this.#isPage === true) this.hint = HTML_PAGE;
    return true;
  }

  #findProblem(missing: string | undefined): StreamProblem | undefined {
    if (!this.#needsEvents) return undefined;
    if (this.#isWrongPage) return { code: NOT_A_STREAM, message: HTML_PAGE };
    if (missing !== undefined) return { code: TRUNCATED_STREAM, message: `the stream ended inside an event: ${missing}` };
    const { events = 0, allowEmpty = false, allowErrors = false } = this.#options;
    const { count } = this.#times;
    if (count === 0 && allowEmpty) return undefined;
    if (this.#error !== undefined) {
      if (allowErrors) return undefined;
      const quoted = hideSecrets(this.#error.slice(0, QUOTED.searched)).replaceAll(/\s+/g, ' ').slice(0, QUOTED.shown);
      const what = count === 0 ? 'had an error in place of its events' : 'ended with an error';
      return { code: STREAM_ERROR, message: `the stream ${what}: ${quoted}` };
    }
    if (count >= Math.max(1, events)) return undefined;
    if (count > 0)
      return { code: TRUNCATED_STREAM, message: `the stream ended after ${count} of the ${events} events that it was asked for` };
    const lacking = this.#hasEvents ? 'an event that counts' : 'any event';
    return { code: EMPTY_STREAM, message: `the stream ended without ${lacking}; the option allowEmpty accepts that` };
  }

  #readServerSentEvents(): void {
    let isDone = false;
    let receive = ({ data, event, id }: EventSourceMessage): void => {
      isDone = data === DONE;
      if (!isDone) this.#emit(data, event, id);
    };
    const parser = createParser({
      maxBufferSize: this.#maxBytes,
      onEvent: (message) => receive(message),
      // Ignore the parser's other errors, such as unknown fields, as browsers do.
      onError: ({ type }) => {
        if (type === 'max-buffer-size-exceeded') throw new AnswerTooLarge('an event has', this.#maxBytes);
      },
    });
    let tail = '';
    this.#feed = (text) => {
      tail = (text.length < TAIL_LENGTH ? tail + text : text).slice(-TAIL_LENGTH);
      parser.feed(text);
    };
    // Detect a last event that lacks its closing blank line. Clients discard such an event (WHATWG HTML, "Interpreting an event
    // stream").
    this.#finish = () => {
      if (isDone) return undefined;
      const lastLine = tail.split(/[\r\n]/).at(-1) as string;
      let isInside = lastLine !== '' && ['data', 'event'].some((field) => field.startsWith(lastLine));
      // The parser does not report an unfinished event, so complete the event with an empty data line, and see whether the event
      // had content. An unfinished comment, `id` or `retry` loses no event.
      receive = ({ data, event }) => void (isInside ||= data === '' ? event !== undefined : data !== `${DONE}\n`);
      parser.feed(`${lastLine === '' ? '' : '\n'}data:\n\n`);
      return isInside ? 'the blank line after it is missing' : undefined;
    };
  }

  /**
   * Handles the end of a stream of lines, whose last line needs no line break. Returns a message if that line is incomplete,
   * which can be detected only in JSON Lines.
   */
  #finishLines(isJsonType: boolean): string | undefined {
    const [first, last] = [this.#firstLine, this.#rest.trim()];
    if (last === '') return undefined;
    // Check that the first line is JSON by itself, to tell JSON Lines from a single indented JSON document.
    const isJsonLines =
      first === undefined ? (isJsonType ? /^[{["]/ : /^\{"/).test(last) : /^\s*[{[]/.test(first) && isJson(first);
    if (this.#needsEvents && isJsonLines && !last.endsWith(DONE) && !isJson(last)) return 'its last line is incomplete JSON';
    this.#emit(this.#rest);
    return undefined;
  }

  #lines(text: string): void {
    const lines = text.split('\n');
    lines[0] = this.#rest + lines[0];
    this.#rest = lines.pop() as string;
    this.#firstLine ??= lines.find((line) => line.trim() !== '');
    for (const line of lines) if (line.trim() !== '') this.#emit(line.endsWith('\r') ? line.slice(0, -1) : line);
    if (this.#rest.length > this.#maxBytes) throw new AnswerTooLarge('a line has', this.#maxBytes);
  }

  #emit(data: string, event = 'message', id?: string): void {
    if (this.isStopped || this.thrown !== undefined) return;
    const [onEvent, { events }] = [this.#onEvent, this.#options];
    const found = { data, event, id, atMs: this.#times.arrivedMs };
    this.#hasEvents = true;
    if (onEvent === undefined) {
      this.#room.take(data.length + BYTES_PER_EVENT);
      this.kept.push(found);
    }
    try {
      this.#count(found);
      this.isStopped = onEvent?.(found) === true || this.#times.count === events;
    } catch (error) {
      this.thrown = { error };
    }
  }

  #count(event: StreamEvent): void {
    const [counts, isError] = [this.#counts, isErrorEvent(event)];
    // An error is not passed to `counts`, which may expect the fields of an ordinary event.
    const doesCount = isError ? counts === undefined && this.#times.count > 0 : counts === undefined || isCounted(counts, event);
    if (isError) this.#error = event.data;
    else if (doesCount && this.#error !== undefined && !isEndEvent(event)) this.#error = undefined;
    if (doesCount) this.#times.event();
  }
}
