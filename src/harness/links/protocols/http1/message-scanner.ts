// Finds the heads of HTTP/1.1 messages, and skips their bodies. Source: RFC 9112, sections 6.3 and 7.1.
// Faults on requests use the parser of node:http. That copies every header and body, which would add half to a link's CPU time.

import { MAX_HEADER_BYTES } from '../../faults/reader.ts';
import { expectReadable } from '../wire-protocol.ts';

/** Bytes that are converted to text at a time, while the end of a head or of a line is searched. */
const STEP_BYTES = { head: 1_024, line: 16 };

export interface MessageListener {
  /** Returns whether the message has a body: never, only if its headers say so, or else up to the connection's end. */
  onHead(head: string): 'none' | 'declared' | 'always';
  /** Called with the size of each part of a message. The head's size comes after `onHead`. */
  onBytes(count: number): void;
  /** Returns false if another protocol follows. */
  onEnd(): boolean;
}

/** Returns a function that finds a header's value in a head. */
export function createHeaderFinder(name: string): (head: string) => string | undefined {
  const pattern = new RegExp(String.raw`\n${name}:[ \t]*([^\r]*)`, 'i');
  return (head) => pattern.exec(head)?.[1];
}

const findLength = createHeaderFinder('content-length');
const findEncoding = createHeaderFinder('transfer-encoding');

export class MessageScanner {
  readonly #listener: MessageListener;
  /** The part that follows the skipped bytes. */
  #next: 'head' | 'chunk-size' | 'trailer' | 'end' = 'head';
  #bytesToSkip = 0;
  #text = '';

  constructor(listener: MessageListener) {
    this.#listener = listener;
  }

  get endsWithConnection(): boolean {
    return this.#bytesToSkip === Infinity;
  }

  /** Returns the number of bytes that belong to HTTP/1.1. */
  read(bytes: Buffer): number {
    let at = 0;
    while (at < bytes.length) {
      at += this.#bytesToSkip > 0 ? this.#skip(bytes.length - at) : this.#readText(bytes, at);
      if (this.#next !== 'end' || this.#bytesToSkip > 0) continue;
      this.#next = 'head';
      if (!this.#listener.onEnd()) break;
    }
    return at;
  }

  #skip(available: number): number {
    const count = Math.min(available, this.#bytesToSkip);
    this.#bytesToSkip -= count;
    this.#listener.onBytes(count);
    return count;
  }

  #readText(bytes: Buffer, start: number): number {
    const isHead = this.#next === 'head';
    const ending = isHead ? '\r\n\r\n' : '\r\n';
    const before = this.#text.length;
    expectReadable(before < MAX_HEADER_BYTES);
    const text = this.#text + bytes.toString('latin1', start, start + before + (isHead ? STEP_BYTES.head : STEP_BYTES.line));
    const end = text.indexOf(ending, before - ending.length);
    this.#text = end < 0 ? text : '';
    if (end < 0) return text.length - before;
    if (isHead) this.#onHead(text.slice(0, end));
    else if (this.#next === 'chunk-size') this.#onChunkSize(Number.parseInt(text.slice(0, end), 16));
    else if (end === 0) this.#next = 'end';
    this.#listener.onBytes(end + ending.length);
    return end + ending.length - before;
  }

  #onHead(head: string): void {
    const body = this.#listener.onHead(head);
    this.#next = body !== 'none' && /chunked/i.test(findEncoding(head) ?? '') ? 'chunk-size' : 'end';
    if (body === 'none' || this.#next === 'chunk-size') return;
    const length = findLength(head);
    expectReadable(length === undefined || /^\d{1,15}\s*$/.test(length));
    this.#bytesToSkip = Number(length ?? (body === 'always' ? Infinity : 0));
  }

  #onChunkSize(size: number): void {
    expectReadable(Number.isSafeInteger(size) && size >= 0);
    if (size === 0) this.#next = 'trailer';
    else this.#bytesToSkip = size + '\r\n'.length;
  }
}
