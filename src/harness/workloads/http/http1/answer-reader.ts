// Parses one response from the bytes of a connection, however they are split into pieces.

import { maxHeaderSize } from 'node:http';
import {
  HeadTooLargeError,
  Http1Error,
  isInterim,
  mayBeResponse,
  mayHaveBody,
  MessageParser,
} from '../../../../runtime/http1/message-parser.ts';
import { errors } from '../undici-parts.ts';
import { type AnswerHead, answerHeadOf, notHttp } from './answer-head.ts';

export interface AnswerListener {
  /** Receives the status and headers. Never called for an informational response, such as 100 Continue. */
  onHead(head: AnswerHead): void;
  /** Receives a piece of the body. Its bytes are overwritten after the call. */
  onBody(piece: Buffer): void;
}

export class AnswerReader {
  /** The status and headers. Undefined until they are complete. */
  head: AnswerHead | undefined = undefined;
  readonly #listener: AnswerListener;
  readonly #parser = new MessageParser(
    { onHead: (text) => this.#onHead(text), onBody: (bytes, start, end) => this.#listener.onBody(bytes.subarray(start, end)) },
    maxHeaderSize,
  );
  #wantsBody = true;

  constructor(listener: AnswerListener) {
    this.#listener = listener;
    this.stop();
  }

  get hasEnded(): boolean {
    return this.#parser.place === 'end';
  }

  /** Whether this response ends only when the connection closes. */
  get endsByClosing(): boolean {
    return this.#parser.place === 'until closed';
  }

  /**
   * Prepares for the next response.
   * @param wantsBody false for the response to HEAD
   */
  expect(wantsBody: boolean): void {
    this.head = undefined;
    this.#parser.expectHead();
    this.#wantsBody = wantsBody;
  }

  /** Stops reading, as if the response had ended. */
  stop(): void {
    this.#parser.expectBody(0);
  }

  /**
   * Reads the first `end` bytes.
   * @returns false if something other than line ends follows the response
   * @throws HTTPParserError or HeadersOverflowError
   */
  read(bytes: Buffer, end: number): boolean {
    const parser = this.#parser;
    try {
      for (let at = 0; at < end;) {
        const next = parser.readPart(bytes, at, end);
        if (next === at) return false;
        at = next;
      }
    } catch (error) {
      if (error instanceof HeadTooLargeError) throw new errors.HeadersOverflowError();
      throw error instanceof Http1Error ? notHttp(error.message) : error;
    }
    if (parser.place === 'head' && !mayBeResponse(parser.begun)) throw notHttp('the status line is missing');
    return true;
  }

  #onHead(text: string): void {
    const head = answerHeadOf(text);
    if (isInterim(head.status)) return;
    this.#parser.expectBody(this.#wantsBody && mayHaveBody(head.status) ? head.length : 0);
    this.head = head;
    this.#listener.onHead(head);
  }
}
