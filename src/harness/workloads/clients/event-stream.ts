// Splits a streamed response into events.

import { AsyncLocalStorage } from 'node:async_hooks';
import { createParser, type EventSourceMessage } from 'eventsource-parser';
import { attempt } from '../../../runtime/attempt.ts';
import { AnswerRoom, AnswerTooLarge } from '../http/answer-limits.ts';
import { INVALID_RESPONSE } from '../http/answer.ts';
import type { Headers } from '../http/read-exchange.ts';
import type { StreamEvent, StreamOptions } from './inputs.ts';
import type { StreamTimes } from './stream-times.ts';

/** Data of the event that ends a stream of OpenAI's API, and of APIs that copy it. It carries no content. */
const DONE = '[DONE]';
/** Memory that a kept event takes besides its data, so that empty events count towards the size limit too. */
const BYTES_PER_EVENT = 100;
/** Number of characters to keep from the end of a stream: enough to see whether the stream ended inside the name of a field. */
const TAIL_LENGTH = '\nevent'.length;

/** Error code of a stream that ended without any event. */
const EMPTY_STREAM = 'EMPTY_STREAM';
/** Error code of a stream that ended inside an event. */
const TRUNCATED_STREAM = 'TRUNCATED_STREAM';

export interface StreamProblem {
  readonly code: string;
  readonly message: string;
}

export const FORMATS: readonly unknown[] = ['sse', 'lines', 'pieces'] satisfies StreamOptions['format'][];

export class EventStream {
  readonly kept: StreamEvent[] = [];
  /** Whether `events` or `onEvent` has stopped the stream. The connection is then closed, which is not a failure. */
  isStopped = false;
  /** The error that `onEvent` has thrown, if any. */
  thrown: { readonly error: unknown } | undefined;
  /** Set by `end` if the response was complete, but its events were not. */
  problem: StreamProblem | undefined;
  readonly #options: StreamOptions;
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

  constructor(options: StreamOptions, times: StreamTimes, maxBytes: number) {
    this.#options = options;
    // Bind `onEvent` to the current async context. Otherwise it would run in the context of the iteration that opened the
    // connection.
    this.#onEvent = typeof options.onEvent === 'function' ? AsyncLocalStorage.bind(options.onEvent) : options.onEvent;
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
    const coding = /gzip|deflate|br|zstd/i.exec(String(headers['content-encoding']))?.[0];
    if (coding !== undefined)
      throw Object.assign(new Error(`the stream is compressed with ${coding}, so its events cannot be timed`), {
        code: INVALID_RESPONSE,
      });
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
    this.#feed(this.#decoder.decode(piece, { stream: true }));
    if (this.isStopped || this.thrown !== undefined) throw new Error('the client has stopped reading the event stream');
  }

  /** Must be called when the response has ended, also after a failure. Returns whether the stream counts as ok. */
  end(isWhole: boolean): boolean {
    try {
      if (isWhole && !this.isStopped) this.problem = this.#findProblem(this.#finish());
    } catch (error) {
      this.thrown = { error };
    }
    this.#room.release();
    const isGood = (isWhole || this.isStopped) && this.thrown === undefined && this.problem === undefined;
    if (isGood) this.#times.succeeded();
    return isGood;
  }

  #findProblem(missing: string | undefined): StreamProblem | undefined {
    if (!this.#needsEvents) return undefined;
    if (missing !== undefined) return { code: TRUNCATED_STREAM, message: `the stream ended inside an event: ${missing}` };
    if (this.#times.count > 0 || this.#options.allowEmpty === true) return undefined;
    return { code: EMPTY_STREAM, message: 'the stream ended without any event; the option allowEmpty accepts that' };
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
    const found = { data, event, id, atMs: this.#times.event() };
    if (onEvent === undefined) {
      this.#room.take(data.length + BYTES_PER_EVENT);
      this.kept.push(found);
    }
    try {
      this.isStopped = onEvent?.(found) === true || this.#times.count === events;
    } catch (error) {
      this.thrown = { error };
    }
  }
}

function isJson(text: string): boolean {
  return attempt(() => JSON.parse(text) as unknown) !== undefined;
}
