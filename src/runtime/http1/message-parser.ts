// Finds the head and the body of an HTTP/1.1 message, however the network split them. Source: RFC 9112, sections 2.2 and 7.1.

/** Length of a body in bytes, or how its end is marked. */
export type BodyLength = number | 'chunked' | 'until closed';

export interface MessageListener {
  /** Receives the start line and the headers. Another head follows, unless the listener calls `expectBody`. */
  onHead(text: string): void;
  /** Receives a piece of the content, without the framing of chunks. */
  onBody(bytes: Buffer, start: number, end: number): void;
}

export class Http1Error extends Error {}
export class HeadTooLargeError extends Http1Error {}

type Place = 'head' | 'body' | 'chunk size' | 'chunk' | 'chunk end' | 'trailer' | 'until closed' | 'end';

const [CR, LF] = [13, 10];
/** Some servers pad the size with zeros. More than 13 other digits would not fit into a number. */
const CHUNK_SIZE = /^0*([\da-f]{1,13})[\t ]*(;|$)/i;

export class MessageParser {
  readonly #listener: MessageListener;
  readonly #maxHeadBytes: number;
  #place: Place = 'head';
  #begun = '';
  /** The text that the last call of `#readUntil` found. */
  #text: string | undefined = undefined;
  #leftBytes = 0;

  constructor(listener: MessageListener, maxHeadBytes: number) {
    this.#listener = listener;
    this.#maxHeadBytes = maxHeadBytes;
  }

  /** The part of the message that comes next. */
  get place(): Place {
    return this.#place;
  }

  /** Text of a head or line whose end has not arrived. */
  get begun(): string {
    return this.#begun;
  }

  expectHead(): void {
    this.#place = 'head';
    this.#begun = '';
  }

  expectBody(length: BodyLength): void {
    if (typeof length === 'string') this.#place = length === 'chunked' ? 'chunk size' : length;
    else {
      this.#place = length === 0 ? 'end' : 'body';
      this.#leftBytes = length;
    }
  }

  /**
   * Reads a head, a line or a piece of the body. Returns the offset at which to continue, which is `at` after the message's end.
   * @throws Http1Error
   */
  readPart(bytes: Buffer, at: number, end: number): number {
    const place = this.#place;
    if (place === 'body' || place === 'chunk' || place === 'until closed') return this.#readBody(bytes, at, end);
    if (place !== 'head' && place !== 'end') return this.#readLine(bytes, at, end);
    // Some clients and servers send an empty line after a message.
    if ((place === 'end' || this.#begun === '') && (bytes[at] === CR || bytes[at] === LF)) return at + 1;
    if (place === 'end') return at;
    const next = this.#readUntil('\r\n\r\n', bytes, at, end);
    if (this.#text !== undefined) this.#listener.onHead(this.#text);
    return next;
  }

  #readBody(bytes: Buffer, at: number, end: number): number {
    let next = end;
    if (this.#place !== 'until closed') {
      next = Math.min(end, at + this.#leftBytes);
      this.#leftBytes -= next - at;
      if (this.#leftBytes === 0) this.#place = this.#place === 'body' ? 'end' : 'chunk end';
    }
    this.#listener.onBody(bytes, at, next);
    return next;
  }

  #readLine(bytes: Buffer, at: number, end: number): number {
    const next = this.#readUntil('\r\n', bytes, at, end);
    const line = this.#text;
    if (this.#place === 'chunk end' && (line === undefined ? this.#begun !== '\r' : line !== ''))
      throw new Http1Error('a chunk is longer than its stated size');
    if (line === undefined) return next;
    if (this.#place === 'chunk end') this.#place = 'chunk size';
    else if (this.#place === 'trailer') this.#place = line === '' ? 'end' : 'trailer';
    else {
      const size = CHUNK_SIZE.exec(line)?.[1];
      if (size === undefined) throw new Http1Error('a chunk has no size');
      this.#leftBytes = Number.parseInt(size, 16);
      this.#place = this.#leftBytes === 0 ? 'trailer' : 'chunk';
    }
    return next;
  }

  /**
   * Stores the text before `ending` in `#text`, or keeps it for the next piece if `ending` has not arrived. Returns the offset at
   * which to continue.
   */
  #readUntil(ending: string, bytes: Buffer, at: number, end: number): number {
    const begun = this.#begun;
    if (begun === '') {
      const found = indexOfEnding(ending.length, bytes, at, Math.min(end, at + this.#maxHeadBytes));
      if (found >= 0) {
        this.#text = bytes.toString('latin1', at, found);
        return found + ending.length;
      }
    }
    const text = begun + bytes.toString('latin1', at, Math.min(end, at + this.#maxHeadBytes - begun.length));
    const found = text.indexOf(ending, begun.length - ending.length);
    this.#text = found < 0 ? undefined : text.slice(0, found);
    this.#begun = found < 0 ? text : '';
    if (found >= 0) return at + found + ending.length - begun.length;
    if (text.length >= this.#maxHeadBytes) throw new HeadTooLargeError();
    if (/(?<!\r)\n/.test(text)) throw new Http1Error('a line ends without a carriage return');
    return end;
  }
}

/** Finds one CRLF (`length` 2) or two (4). For short texts this is faster than a call into Node. */
function indexOfEnding(length: number, bytes: Buffer, from: number, end: number): number {
  for (let at = from + length - 1; at < end; at++)
    // No ending contains an ordinary byte, so the search can skip a whole ending after one.
    if ((bytes[at] as number) > CR) at += length - 1;
    else if (bytes[at] === LF && bytes[at - 1] === CR && (length === 2 || (bytes[at - 2] === LF && bytes[at - 3] === CR)))
      return at + 1 - length;
  return -1;
}

/** Whether the start of a head may become a status line. */
export function mayBeResponse(begun: string): boolean {
  return 'HTTP/1.'.startsWith(begun.slice(0, 7));
}

/** Whether a response is informational, so that another one follows. 101 Switching Protocols is final. */
export function isInterim(status: number): boolean {
  return status < 200 && status !== 101;
}

export function mayHaveBody(status: number): boolean {
  return status >= 200 && status !== 204 && status !== 304;
}
