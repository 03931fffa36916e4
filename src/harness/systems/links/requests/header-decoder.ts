// Node has no public decoder for HPACK. So a session of node:http2 that has no socket gets a copy of each header block of a
// connection's requests, and reports the headers.

import type { ServerHttp2Session, ServerHttp2Stream } from 'node:http2';
import { Duplex } from 'node:stream';
import { FLAG, FRAME, HTTP2_ERROR } from '../../../../runtime/http2/numbers.ts';
import { encodeFrame, encodeHeaderBlock, encodeHeadersFrame, PREFACE } from './http2-frames.ts';
import { MAX_HEADER_BYTES } from './reader.ts';
import { type Header, pairHeaders } from './request-traits.ts';

/** The session must accept every table size that the real server may allow. */
const MAX_TABLE_BYTES = 1 << 24;
/** The session needs turns of the event loop to send its own frames, and takes 1,000 unsent ones for a flood. */
const BLOCKS_PER_TURN = 50;
const PING = encodeFrame(FRAME.ping, 0, 0, Buffer.alloc(8));
/** Trailers are valid only after a request's headers. */
const STAND_IN_REQUEST = encodeHeaderBlock([
  [':method', 'POST'],
  [':scheme', 'http'],
  [':authority', 'link'],
  [':path', '/'],
]);

export class HeaderDecoder {
  readonly #input = new Duplex({ read: () => {}, write: (_bytes, _encoding, done) => done() });
  readonly #session: ServerHttp2Session;
  #lastStreamId = -1;
  #blocks = 0;
  #stream: ServerHttp2Stream | undefined;
  #decoded: { headers?: Header[]; trailers?: Header[] } = {};
  #onDecoded: (() => void) | undefined;

  constructor() {
    // The module is loaded only now, because most runs never need it.
    this.#session = process.getBuiltinModule('node:http2').performServerHandshake(this.#input, {
      maxHeaderListPairs: MAX_HEADER_BYTES,
      maxSessionInvalidFrames: 2 ** 31,
      settings: { headerTableSize: MAX_TABLE_BYTES, maxHeaderListSize: 8 * MAX_HEADER_BYTES, enableConnectProtocol: true },
    });
    this.#session.on('stream', (stream: ServerHttp2Stream, _headers: unknown, _flags: number, raw: string[] = []) => {
      this.#stream = stream.on('error', () => {});
      this.#decoded.headers = pairHeaders(raw);
      stream.on('trailers', (_trailers, _trailerFlags, rawTrailers: string[] = []) => {
        this.#decoded.trailers = pairHeaders(rawTrailers);
      });
    });
    // The session reports nothing for invalid headers. The ping after each block shows that the block has been read.
    const finish = (): void => process.nextTick(() => this.#onDecoded?.());
    this.#session.on('ping', finish).on('error', finish).on('close', finish);
    this.#input.push(
      Buffer.concat([Buffer.from(PREFACE), encodeFrame(FRAME.settings, 0, 0), encodeFrame(FRAME.settings, FLAG.ack, 0)]),
    );
  }

  /** Resolves with undefined if the headers are invalid. Decode each block of a connection, in order and one at a time. */
  async decode(block: Buffer, part: 'headers' | 'trailers'): Promise<Header[] | undefined> {
    if (++this.#blocks % BLOCKS_PER_TURN === 0) await new Promise(setImmediate);
    if (this.#session.destroyed) return undefined;
    const streamId = (this.#lastStreamId += 2);
    this.#decoded = {};
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#onDecoded = resolve;
    const standIn = part === 'trailers' ? [encodeHeadersFrame(streamId, STAND_IN_REQUEST, false)] : [];
    this.#input.push(Buffer.concat([...standIn, encodeHeadersFrame(streamId, block, part === 'trailers'), PING]));
    await promise;
    this.#stream?.close(HTTP2_ERROR.cancel);
    this.#stream = undefined;
    return this.#decoded[part];
  }

  close(): void {
    this.#session.destroy();
    this.#input.destroy();
  }
}
