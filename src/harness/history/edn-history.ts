// Reads EDN histories of Jepsen, Knossos and Porcupine's key-value store: a vector or list of
// operation maps, or one map after another.

import { StringDecoder } from 'node:string_decoder';
import { EdnError, EdnReader } from './edn.ts';
import type { HistoryEvent } from './event.ts';
import { HistoryFormatError } from './event.ts';
import { eventOf, NotAnEventError } from './foreign-event.ts';
import { MAX_LINE_CHARACTERS, tooLong } from './lines.ts';
import type { HistorySource } from './source.ts';

/** Yields events in batches. @throws HistoryFormatError with the line */
export async function* readEdnHistory(source: HistorySource): AsyncGenerator<readonly HistoryEvent[]> {
  const parser = new Parser(source.name);
  const decoder = new StringDecoder('utf8');
  for await (const chunk of source.chunks()) {
    const events = parser.add(decoder.write(chunk), false);
    if (events.length > 0) yield events;
  }
  const events = parser.add(decoder.end(), true);
  if (events.length > 0) yield events;
}

/** Number of characters of the offending line that an error message shows. */
const SHOWN = 150;

/** Parses whole lines as they arrive. An incomplete value is kept until more text arrives. */
class Parser {
  readonly #name: string;
  readonly #keywords = new Map<string, string>();
  /** Text after the last newline. */
  #rest = '';
  #text = '';
  /** Number of the file's lines that come before the buffered text. */
  #lines = 0;
  /** Number of characters that come before the buffered text in its first line. */
  #column = 0;
  /** Closing bracket of the vector of operations. Undefined unless one has been opened. */
  #close: ']' | ')' | undefined;
  #begun = false;
  #ended = false;
  /**
   * Text length to wait for before parsing again. This length doubles after each incomplete parse, so that one huge value is not
   * parsed for every chunk.
   */
  #wanted = 0;

  constructor(name: string) {
    this.#name = name;
  }

  add(arrived: string, isEnd: boolean): HistoryEvent[] {
    const lineEnd = isEnd ? arrived.length : arrived.lastIndexOf('\n') + 1;
    if (lineEnd === 0 && !isEnd) {
      this.#rest += arrived;
      if (this.#rest.length <= MAX_LINE_CHARACTERS) return [];
      const line = this.#lines + this.#text.split('\n').length;
      throw new HistoryFormatError(this.#name, line, this.#rest.slice(0, SHOWN), tooLong('the line'));
    }
    this.#text += this.#rest + arrived.slice(0, lineEnd);
    this.#rest = arrived.slice(lineEnd);
    return isEnd || this.#text.length >= this.#wanted ? this.#parse(isEnd) : [];
  }

  #parse(isEnd: boolean): HistoryEvent[] {
    const events: HistoryEvent[] = [];
    const reader = new EdnReader(this.#text, this.#keywords);
    let done = 0;
    try {
      for (let begin = this.#next(reader); begin !== undefined; begin = this.#next(reader)) {
        done = begin;
        events.push(this.#eventOf(reader.read(), begin));
        done = reader.position;
      }
      done = this.#text.length;
      if (isEnd && this.#close !== undefined && !this.#ended) throw new EdnError(`'${this.#close}' is missing`, done);
    } catch (error) {
      if (!(error instanceof EdnError)) throw error;
      if (isEnd || !error.isCutOff) throw this.#locate(error);
    }
    this.#wanted = done === 0 ? Math.min(2 * this.#text.length, MAX_LINE_CHARACTERS + 1) : 0;
    this.#drop(done);
    if (this.#text.length > MAX_LINE_CHARACTERS) throw this.#locate(new EdnError(tooLong('an operation'), 0));
    return events;
  }

  /** Returns the offset of the next operation, or undefined at the end of the text or of the history. */
  #next(reader: EdnReader): number | undefined {
    if (!this.#begun) {
      if (reader.next() === undefined) return undefined;
      this.#close = reader.enter();
      this.#begun = true;
    }
    const begin = reader.next();
    if (begin === undefined) return undefined;
    if (this.#ended) throw new EdnError("unexpected text follows the history's closing bracket", begin);
    if (this.#close === undefined || !reader.leave(this.#close)) return begin;
    this.#ended = true;
    return this.#next(reader);
  }

  #eventOf(value: unknown, offset: number): HistoryEvent {
    try {
      return eventOf(value);
    } catch (error) {
      if (error instanceof NotAnEventError) throw new EdnError(error.message, offset);
      throw error;
    }
  }

  #drop(characters: number): void {
    let begin = -this.#column;
    for (let at = this.#text.indexOf('\n'); at >= 0 && at < characters; at = this.#text.indexOf('\n', at + 1)) {
      this.#lines++;
      begin = at + 1;
    }
    this.#column = characters - begin;
    this.#text = this.#text.slice(characters);
  }

  #locate(error: EdnError): HistoryFormatError {
    const at = Math.min(error.offset, this.#text.length - 1);
    const begin = this.#text.lastIndexOf('\n', at - 1) + 1;
    const end = this.#text.indexOf('\n', begin);
    const line = this.#lines + this.#text.slice(0, begin).split('\n').length;
    const text = this.#text.slice(begin, end < 0 ? undefined : end);
    // For a long line, show the text around the error instead of the line's beginning.
    const column = error.offset - begin;
    const place = column + 1 + (begin === 0 ? this.#column : 0);
    const shown = column < SHOWN ? text.slice(0, SHOWN) : `...${text.slice(column - SHOWN / 2, column + SHOWN / 2)}`;
    return new HistoryFormatError(this.#name, line, shown, `${error.reason} at character ${place}`);
  }
}
