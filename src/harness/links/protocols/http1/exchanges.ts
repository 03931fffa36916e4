// Frames a connection with HTTP/1.0 or HTTP/1.1 into requests and their responses. Source: RFC 9112, sections 6.3 and 9.3.

import { type BodyLength, isInterim, mayHaveBody, MessageParser } from '../../../../runtime/http1/message-parser.ts';
import { RingQueue } from '../../../../runtime/ring-queue.ts';
import { MAX_HEADER_BYTES } from '../http-labels.ts';
import { expectReadable, MAX_PENDING_CALLS, type Sender, StopReading } from '../wire-protocol.ts';

export const REQUEST_LINE = /^(?:\r\n)?([A-Z-]{3,20}) ([^ \n]+) HTTP\/1\.[01]/;
const STATUS_LINE = /^HTTP\/1\.[01] (\d{3})/;
export const SWITCHING_PROTOCOLS = 101;

export interface Http1Exchange {
  readonly method: string;
  /** Status of the member's current response. 0 before its head is complete. */
  status: number;
}

export interface ExchangeListener<Exchange> {
  onRequest(method: string, target: string, head: string): Exchange;
  /** Called for interim responses too. */
  onResponse(exchange: Exchange, head: string): void;
  onBody?(sender: Sender, exchange: Exchange, bytes: Buffer): void;
  /**
   * Called after each head, line or piece of a body. Returns false to leave the rest of the chunk unread.
   * @param isLast whether it ends the request or the final response
   */
  onPart(sender: Sender, exchange: Exchange, size: number, isLast: boolean): boolean;
}

/** Returns a function that finds a header's value in a head. */
export function createHeaderFinder(name: string): (head: string) => string | undefined {
  const pattern = new RegExp(String.raw`\n${name}:[ \t]*([^\r]*)`, 'i');
  return (head) => pattern.exec(head)?.[1];
}

const findLength = createHeaderFinder('content-length');

export class Http1Exchanges<Exchange extends Http1Exchange> {
  /** The exchanges whose responses are not complete. */
  readonly pending = new RingQueue<Exchange>();
  /** The exchange whose request has its head, and is not complete. */
  sending: Exchange | undefined;
  readonly requests = this.#createParser('caller', (head) => this.#onRequest(head));
  readonly responses = this.#createParser('member', (head) => this.#onResponse(head));
  readonly #listener: ExchangeListener<Exchange>;
  /** Bytes of each side's incomplete part. Blank lines belong to the head after them. */
  readonly #partBytes = { caller: 0, member: 0 };

  constructor(listener: ExchangeListener<Exchange>) {
    this.#listener = listener;
  }

  /** Returns the number of bytes that it has read. Throws if the connection cannot be read any further. */
  read(sender: Sender, bytes: Buffer): number {
    const parser = sender === 'caller' ? this.requests : this.responses;
    let [at, partStart, goesOn] = [0, 0 - this.#partBytes[sender], true];
    while (at < bytes.length && goesOn) {
      at = parser.readPart(bytes, at, bytes.length);
      if (parser.place === 'head' || parser.begun !== '') continue;
      const exchange = this.#current(sender);
      const isLast = parser.place === 'end' && this.#endMessage(parser, exchange);
      goesOn = this.#listener.onPart(sender, exchange, at - partStart, isLast);
      partStart = at;
    }
    this.#partBytes[sender] = at - partStart;
    return at;
  }

  #createParser(sender: Sender, onHead: (head: string) => void): MessageParser {
    const onBody = (bytes: Buffer, start: number, end: number): void =>
      this.#listener.onBody?.(sender, this.#current(sender), bytes.subarray(start, end));
    return new MessageParser({ onHead, onBody }, MAX_HEADER_BYTES);
  }

  #current(sender: Sender): Exchange {
    return (sender === 'caller' ? this.sending : this.pending.first) as Exchange;
  }

  #onRequest(head: string): void {
    const line = REQUEST_LINE.exec(head);
    expectReadable(line !== null && this.pending.length < MAX_PENDING_CALLS);
    this.requests.expectBody(readBodyLength(head) ?? 0);
    this.sending = this.#listener.onRequest(line[1] as string, line[2] as string, head);
    this.pending.push(this.sending);
  }

  #onResponse(head: string): void {
    const [exchange, status] = [this.pending.first, Number(STATUS_LINE.exec(head)?.[1])];
    // A server may send 408 before it closes an idle connection.
    if (exchange === undefined && status >= 400) throw new StopReading('no-calls');
    expectReadable(exchange !== undefined && status >= 100);
    this.responses.expectBody(mayHaveBody(status) && exchange.method !== 'HEAD' ? (readBodyLength(head) ?? 'until closed') : 0);
    exchange.status = status;
    this.#listener.onResponse(exchange, head);
  }

  /** Returns false for an interim response. */
  #endMessage(parser: MessageParser, exchange: Exchange): boolean {
    parser.expectHead();
    if (parser === this.requests) this.sending = undefined;
    else if (isInterim(exchange.status)) exchange.status = 0;
    else this.pending.shift();
    return parser === this.requests || exchange.status !== 0;
  }
}

function readBodyLength(head: string): BodyLength | undefined {
  if (/\ntransfer-encoding:.*chunked/i.test(head)) return 'chunked';
  const length = findLength(head);
  expectReadable(length === undefined || /^\d{1,15}\s*$/.test(length));
  return length === undefined ? undefined : Number(length);
}
