// Divides a stream of HTTP/1.1 into messages with the parser of node:http, and keeps the bytes of each message as they are.

import { type Header, headerValue, pairHeaders } from '../../recorder/request-traits.ts';
import { MAX_HEADER_BYTES } from '../../faults/reader.ts';

export interface MessageHead {
  /** Empty for a response, like `target`. */
  readonly method: string;
  readonly target: string;
  /** 0 for a request. */
  readonly status: number;
  readonly headers: readonly Header[];
  readonly keepsAlive: boolean;
}

/** Some bytes that all belong to one message. */
export interface MessagePiece {
  readonly bytes: Buffer;
  /** Present if the message's head ends with these bytes. */
  head?: MessageHead;
  /** The content, without the framing of chunks. */
  readonly body: Buffer[];
  isLast: boolean;
}

interface NodeParser {
  [callback: number]: (...args: never[]) => unknown;
  initialize(type: number, resource: object, maxHeaderBytes: number): void;
  execute(bytes: Buffer): number | Error;
  close(): void;
}

type Constant = 'REQUEST' | 'RESPONSE' | 'kOnHeaders' | 'kOnHeadersComplete' | 'kOnBody' | 'kOnMessageComplete';

/** The part of node:http that has its parser. A server or client of node:http would rewrite the messages. */
interface HttpCommon {
  readonly HTTPParser: (new () => NodeParser) & Readonly<Record<Constant, number>>;
  readonly methods: readonly string[];
}

/** The arguments of `kOnHeadersComplete`. The headers and the URL are absent if `kOnHeaders` has got them. */
type HeadArguments = [
  major: number,
  minor: number,
  headers: string[] | undefined,
  method: number | undefined,
  url: string | undefined,
  status: number | undefined,
  statusText: string | undefined,
  isUpgrade: boolean,
  keepsAlive: boolean,
];

const SKIP_BODY = 1;
const END_OF_BLANK_LINE = '\n\r\n';

export class Http1Parser {
  readonly #parser: NodeParser;
  readonly #reset: () => void;
  #piece: MessagePiece = { bytes: Buffer.alloc(0), body: [], isLast: false };
  /** Bytes that remain of a body with a Content-Length. */
  #remainingBytes = 0;
  #isClosed = false;

  /** @param isHeadResponse whether the next message responds to a HEAD request, and so has no body */
  constructor(type: 'REQUEST' | 'RESPONSE', isHeadResponse: () => boolean = () => false) {
    const { HTTPParser, methods } = process.getBuiltinModule('node:_http_common') as HttpCommon;
    const parser = (this.#parser = new HTTPParser());
    let early: { headers: string[]; url: string };
    this.#reset = () => {
      parser.initialize(HTTPParser[type], {}, MAX_HEADER_BYTES);
      early = { headers: [], url: '' };
      this.#remainingBytes = 0;
    };
    parser[HTTPParser.kOnHeaders] = (headers: string[], url: string) => {
      early.headers.push(...headers);
      early.url += url;
    };
    parser[HTTPParser.kOnHeadersComplete] = (...[, , raw, method, url, status = 0, , , keepsAlive]: HeadArguments) => {
      const headers = pairHeaders(raw ?? early.headers);
      this.#piece.head = { method: methods[method ?? -1] ?? '', target: url ?? early.url, status, headers, keepsAlive };
      this.#remainingBytes = Number(headerValue(headers, 'content-length') ?? 0);
      return isHeadResponse() ? SKIP_BODY : 0;
    };
    parser[HTTPParser.kOnBody] = (bytes: Buffer) => {
      this.#piece.body.push(bytes);
      this.#remainingBytes = Math.max(0, this.#remainingBytes - bytes.length);
    };
    parser[HTTPParser.kOnMessageComplete] = () => void (this.#piece.isLast = true);
    this.#reset();
  }

  /** Parses a piece from the start of `bytes`. Returns undefined if they are not valid HTTP/1.1. */
  next(bytes: Buffer): MessagePiece | undefined {
    const piece = (this.#piece = { bytes: bytes.subarray(0, this.#pieceLength(bytes)), body: [], isLast: false });
    if (this.#isClosed || this.#parser.execute(piece.bytes) !== piece.bytes.length) return undefined;
    if (this.#piece.isLast) this.#reset();
    return piece;
  }

  close(): void {
    if (!this.#isClosed) this.#parser.close();
    this.#isClosed = true;
  }

  /**
   * The parser does not say at which byte a message ended. So a piece ends wherever a message can: after its Content-Length, or
   * after a blank line, which may have begun in the previous chunk.
   */
  #pieceLength(bytes: Buffer): number {
    if (this.#remainingBytes > 0) return this.#remainingBytes;
    const early = bytes.subarray(0, END_OF_BLANK_LINE.length - 1).indexOf('\n');
    if (early >= 0) return early + 1;
    const at = bytes.indexOf(END_OF_BLANK_LINE);
    return at < 0 ? bytes.length : at + END_OF_BLANK_LINE.length;
  }
}
