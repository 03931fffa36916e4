// Parses one response from the bytes of a connection, however they are split into pieces.

import { maxHeaderSize } from 'node:http';
import { errors } from '../undici-parts.ts';
import { type AnswerHead, answerHeadOf, notHttp } from './answer-head.ts';

export interface AnswerListener {
  /** Receives the status and headers. Never called for an informational response, such as 100 Continue. */
  onHead(head: AnswerHead): void;
  /** Receives a piece of the body. Its bytes are overwritten after the call. */
  onBody(piece: Buffer): void;
}

type Place = 'head' | 'body' | 'chunk size' | 'chunk' | 'chunk end' | 'trailer' | 'until closed' | 'end';

const [CR, LF] = [13, 10];
/** Some servers pad the size with zeros. More than 13 other digits would not fit into a number. */
const CHUNK_SIZE = /^0*([\da-f]{1,13})[\t ]*(;|$)/i;
const SWITCHING_PROTOCOLS = 101;

export class AnswerReader {
  /** The status and headers. Undefined until they are complete. */
  head: AnswerHead | undefined = undefined;
  readonly #listener: AnswerListener;
  #place: Place = 'end';
  #wantsBody = true;
  /** Text of a head or line that began in an earlier piece. */
  #begun = '';
  /** The text that the last call of `#readUntil` found. */
  #text: string | undefined = undefined;
  #leftBytes = 0;

  constructor(listener: AnswerListener) {
    this.#listener = listener;
  }

  get hasEnded(): boolean {
    return this.#place === 'end';
  }

  /** Whether this response ends only when the connection closes. */
  get endsByClosing(): boolean {
    return this.#place === 'until closed';
  }

  /**
   * Prepares for the next response.
   * @param wantsBody false for the response to HEAD
   */
  expect(wantsBody: boolean): void {
    this.head = undefined;
    this.#place = 'head';
    this.#wantsBody = wantsBody;
    this.#begun = '';
  }

  /** Stops reading, as if the response had ended. */
  stop(): void {
    this.#place = 'end';
  }

  /**
   * Reads the first `end` bytes.
   * @returns false if something other than line ends follows the response
   * @throws HTTPParserError or HeadersOverflowError
   */
  read(bytes: Buffer, end: number): boolean {
    let at = 0;
    while (at < end) {
      const place = this.#place;
      if (place === 'body' || place === 'chunk' || place === 'until closed') at = this.#readBody(bytes, at, end);
      else if (place !== 'head' && place !== 'end') at = this.#readLine(bytes, at, end);
      // Some servers send an empty line after a response.
      else if ((place === 'end' || this.#begun === '') && (bytes[at] === CR || bytes[at] === LF)) at++;
      else if (place === 'head') at = this.#readHead(bytes, at, end);
      else return false;
    }
    return true;
  }

  #readHead(bytes: Buffer, at: number, end: number): number {
    const next = this.#readUntil('\r\n\r\n', bytes, at, end);
    if (this.#text === undefined) {
      if (!'HTTP/1.'.startsWith(this.#begun.slice(0, 7))) throw notHttp('the status line is missing');
      return next;
    }
    const head = answerHeadOf(this.#text);
    const { status, length } = head;
    if (status < 200 && status !== SWITCHING_PROTOCOLS) return next;
    if (!this.#wantsBody || status < 200 || status === 204 || status === 304 || length === 0) this.#place = 'end';
    else if (typeof length === 'number') [this.#place, this.#leftBytes] = ['body', length];
    else this.#place = length === 'chunked' ? 'chunk size' : length;
    this.head = head;
    this.#listener.onHead(head);
    return next;
  }

  #readBody(bytes: Buffer, at: number, end: number): number {
    let next = end;
    if (this.#place !== 'until closed') {
      next = Math.min(end, at + this.#leftBytes);
      this.#leftBytes -= next - at;
      if (this.#leftBytes === 0) this.#place = this.#place === 'body' ? 'end' : 'chunk end';
    }
    this.#listener.onBody(bytes.subarray(at, next));
    return next;
  }

  #readLine(bytes: Buffer, at: number, end: number): number {
    const next = this.#readUntil('\r\n', bytes, at, end);
    const line = this.#text;
    if (this.#place === 'chunk end' && (line === undefined ? this.#begun !== '\r' : line !== ''))
      throw notHttp('a chunk is longer than its stated size');
    if (line === undefined) return next;
    if (this.#place === 'chunk end') this.#place = 'chunk size';
    else if (this.#place === 'trailer') this.#place = line === '' ? 'end' : 'trailer';
    else {
      const size = CHUNK_SIZE.exec(line)?.[1];
      if (size === undefined) throw notHttp('a chunk has no size');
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
      const found = indexOfEnding(ending.length, bytes, at, Math.min(end, at + maxHeaderSize));
      if (found >= 0) {
        this.#text = bytes.toString('latin1', at, found);
        return found + ending.length;
      }
    }
    const text = begun + bytes.toString('latin1', at, Math.min(end, at + maxHeaderSize - begun.length));
    const found = text.indexOf(ending, begun.length - ending.length);
    this.#text = found < 0 ? undefined : text.slice(0, found);
    this.#begun = found < 0 ? text : '';
    if (found >= 0) return at + found + ending.length - begun.length;
    if (text.length >= maxHeaderSize) throw new errors.HeadersOverflowError();
    if (/(?<!\r)\n/.test(text)) throw notHttp('a line ends without a carriage return');
    return end;
  }
}

/** Finds one CRLF (`length` 2) or two (4). For short texts this is faster than a call into Node. */
function indexOfEnding(length: number, bytes: Buffer, from: number, end: number): number {
  for (let at = from + length - 1; at < end; at++)
    if (bytes[at] === LF && bytes[at - 1] === CR && (length === 2 || (bytes[at - 2] === LF && bytes[at - 3] === CR)))
      return at + 1 - length;
  return -1;
}
