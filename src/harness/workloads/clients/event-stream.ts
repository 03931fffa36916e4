// Cuts a streamed answer into events.

import { AsyncLocalStorage } from 'node:async_hooks';
import { createParser } from 'eventsource-parser';
import { AnswerRoom, AnswerTooLarge } from '../http/answer-limits.ts';
import { INVALID_RESPONSE } from '../http/answer.ts';
import type { Headers } from '../http/read-exchange.ts';
import type { StreamEvent, StreamOptions } from './inputs.ts';
import type { StreamTimes } from './stream-times.ts';

/** The last event of OpenAI's interface, and of those that copy it. It carries no content. */
const DONE = '[DONE]';
/** What a kept event takes in memory besides its data, so that empty ones count too. */
const BYTES_PER_EVENT = 100;

export const FORMATS: readonly unknown[] = ['sse', 'lines', 'pieces'] satisfies StreamOptions['format'][];

export class EventStream {
  readonly kept: StreamEvent[] = [];
  /** Whether the user has had enough. The connection is closed then, and that is no failure. */
  isStopped = false;
  /** What `onEvent` has thrown. */
  thrown: { readonly error: unknown } | undefined;
  readonly #options: StreamOptions;
  readonly #onEvent: StreamOptions['onEvent'];
  readonly #times: StreamTimes;
  readonly #mostBytes: number;
  readonly #room: AnswerRoom;
  readonly #decoder = new TextDecoder();
  #feed: (text: string) => void = () => {};
  /** Beginning of a line whose end has not arrived. */
  #rest = '';

  constructor(options: StreamOptions, times: StreamTimes, mostBytes: number) {
    this.#options = options;
    // The connection would call it in the context of the iteration that opened the connection.
    this.#onEvent = typeof options.onEvent === 'function' ? AsyncLocalStorage.bind(options.onEvent) : options.onEvent;
    this.#times = times;
    this.#mostBytes = mostBytes;
    this.#room = new AnswerRoom(mostBytes);
  }

  began(headers: Headers): void {
    const coding = /gzip|deflate|br|zstd/i.exec(String(headers['content-encoding']))?.[0];
    if (coding !== undefined)
      throw Object.assign(new Error(`the stream is compressed with ${coding}, so its events cannot be timed`), {
        code: INVALID_RESPONSE,
      });
    const type = String(headers['content-type']);
    const { format = /text\/event-stream/i.test(type) ? 'sse' : /json/i.test(type) ? 'lines' : 'pieces' } = this.#options;
    if (format === 'sse') this.#feed = this.#serverSentEvents();
    else if (format === 'lines') this.#feed = (text) => this.#lines(text);
    else this.#feed = (text) => void (text !== '' && this.#emit(text));
  }

  /** Throws to end the request. */
  received(piece: Buffer): void {
    this.#times.arrived();
    this.#feed(this.#decoder.decode(piece, { stream: true }));
    if (this.isStopped || this.thrown !== undefined) throw new Error('the stream is no longer read');
  }

  /** Call it when the answer has ended, however it did. Returns whether all went well. */
  end(isWhole: boolean): boolean {
    try {
      // The last line needs no line break.
      if (isWhole && this.#rest.trim() !== '') this.#emit(this.#rest);
    } catch (error) {
      this.thrown = { error };
    }
    this.#room.release();
    const isGood = (isWhole || this.isStopped) && this.thrown === undefined;
    if (isGood) this.#times.succeeded();
    return isGood;
  }

  #serverSentEvents(): (text: string) => void {
    const parser = createParser({
      maxBufferSize: this.#mostBytes,
      onEvent: ({ data, event, id }) => void (data !== DONE && this.#emit(data, event, id)),
      // Browsers ignore unknown fields too.
      onError: ({ type }) => {
        if (type === 'max-buffer-size-exceeded') throw new AnswerTooLarge('an event has', this.#mostBytes);
      },
    });
    return (text) => parser.feed(text);
  }

  #lines(text: string): void {
    const lines = text.split('\n');
    lines[0] = this.#rest + lines[0];
    this.#rest = lines.pop() as string;
    for (const line of lines) if (line.trim() !== '') this.#emit(line.endsWith('\r') ? line.slice(0, -1) : line);
    if (this.#rest.length > this.#mostBytes) throw new AnswerTooLarge('a line has', this.#mostBytes);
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
