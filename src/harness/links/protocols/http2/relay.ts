import { ConnectionError } from '../../../../runtime/http2/connection-error.ts';
import { FrameParser, type Http2Frame, removePadding } from '../../../../runtime/http2/frame-parser.ts';
import { HeaderBlocks, priorityBytes } from '../../../../runtime/http2/header-blocks.ts';
import { HpackEncoder } from '../../../../runtime/http2/hpack-encoder.ts';
import { FLAG, FRAME, FRAME_HEADER_BYTES, MAX_FRAME_BYTES } from '../../../../runtime/http2/numbers.ts';
import { encodeHeaderFrames, encodeNumberFrame, type Frame, type HeaderFrame, NO_BYTES } from './frames.ts';
import { type Inlet, MAX_HEADER_BYTES, Outbox } from '../../faults/reader.ts';
import type { Header } from '../../recorder/request-traits.ts';

/** The link must accept every table size that the real receiver may allow. */
export const HEADER_LIMITS = { maxHeaderBytes: MAX_HEADER_BYTES, maxTableBytes: 1 << 24 };
export const PROMISED_ID_BYTES = 4;

/**
 * One direction of an HTTP/2 connection. It reads the sender's frames, and writes those that the receiver is to get.
 *
 * HPACK compresses each header block against the earlier ones. So once a block has been dropped or added, the receiver's table
 * differs from the sender's, and all further blocks are encoded again, without a table.
 */
export class Http2Relay {
  readonly #receiver: Inlet;
  readonly #outbox: Outbox;
  readonly #onFrame: (frame: Frame) => void;
  readonly #parser = new FrameParser((frame) => this.#readFrame(frame), MAX_FRAME_BYTES);
  readonly #blocks = new HeaderBlocks((_id, fields) => {
    this.#headers = fields.map(({ name, value }) => [name, value]);
  }, HEADER_LIMITS);
  /** The sender's bytes that `onFrame` has not got yet. The first `#parsedBytes` of them belong to `#first`. */
  readonly #unread: Buffer[] = [];
  #parsedBytes = 0;
  /** The latest frame that is no CONTINUATION, and its headers. */
  #first: Omit<Frame, 'bytes' | 'headers'> = { type: 0, flags: 0, streamId: 0, payload: NO_BYTES };
  #headers: Header[] | undefined;
  /** Undefined while the receiver can decode the sender's own header blocks. */
  #encoder: HpackEncoder | undefined;
  /** The link's own frames, while they wait for the sender's first frame, which must be its settings. */
  #earlyFrames: Buffer[] | undefined;
  #state: 'reading' | 'passing' | 'closed' = 'reading';

  /**
   * @param hasSettings whether the receiver has got the sender's settings already
   * @param onFrame must give each frame to `forward` or `drop`
   */
  constructor(receiver: Inlet, hasSettings: boolean, onFrame: (frame: Frame) => void) {
    this.#receiver = receiver;
    this.#outbox = new Outbox(receiver);
    this.#earlyFrames = hasSettings ? undefined : [];
    this.#onFrame = onFrame;
  }

  /** Returns false if the bytes are invalid or exceed a limit. Call `stopReading` or `close` then. */
  read(bytes: Buffer): boolean {
    if (this.#state === 'passing') this.#outbox.add(bytes);
    if (this.#state !== 'reading') return true;
    this.#unread.push(bytes);
    try {
      this.#parser.read(bytes);
      return true;
    } catch (error) {
      if (error instanceof ConnectionError) return false;
      throw error;
    }
  }

  forward(frame: Frame): void {
    const { headers, bytes } = frame;
    this.#outbox.add(headers && this.#encoder ? encodeHeaderFrames({ ...frame, headers }, this.#encoder) : bytes);
    if (this.#earlyFrames !== undefined) this.#outbox.add(Buffer.concat(this.#earlyFrames));
    this.#earlyFrames = undefined;
  }

  drop({ headers }: Frame): void {
    if (headers !== undefined) this.#startRewriting();
  }

  /** Sends headers that end their stream. */
  sendLastHeaders(streamId: number, headers: readonly Header[]): void {
    const frame: HeaderFrame = { type: FRAME.headers, flags: FLAG.endStream, streamId, payload: NO_BYTES, headers };
    this.#send(encodeHeaderFrames(frame, this.#startRewriting()));
  }

  sendReset(streamId: number, code: number): void {
    this.#send(encodeNumberFrame(FRAME.reset, streamId, code));
  }

  /** @param streamId 0 for the window of the connection */
  sendWindowUpdate(streamId: number, bytes: number): void {
    if (bytes > 0) this.#send(encodeNumberFrame(FRAME.windowUpdate, streamId, bytes));
  }

  flush(): void {
    this.#outbox.flush();
  }

  /** Passes on the unread bytes and all further ones unchanged. */
  stopReading(): void {
    if (this.#state !== 'reading') return;
    this.#state = 'passing';
    this.#outbox.add(Buffer.concat(this.#unread.splice(0)));
  }

  close(how: 'end' | 'abort'): void {
    if (this.#encoder === undefined) this.stopReading();
    this.#state = 'closed';
    this.flush();
    this.#receiver[how]();
  }

  #readFrame(frame: Http2Frame): void {
    this.#parsedBytes += FRAME_HEADER_BYTES + frame.end - frame.start;
    if (this.#blocks.isWithinBlock || frame.type === FRAME.continuation) this.#blocks.continue(frame);
    else {
      this.#headers = undefined;
      this.#first = { type: frame.type, flags: frame.flags, streamId: frame.streamId, payload: this.#readPayload(frame) };
    }
    if (!this.#blocks.isWithinBlock) this.#onFrame({ ...this.#first, headers: this.#headers, bytes: this.#takeParsedBytes() });
  }

  #readPayload(frame: Http2Frame): Buffer {
    const { type, bytes } = frame;
    if (type === FRAME.data) removePadding(frame, 0);
    if (type !== FRAME.headers && type !== FRAME.pushPromise) return bytes.subarray(frame.start, frame.end);
    const prefixBytes = type === FRAME.headers ? priorityBytes(frame) : PROMISED_ID_BYTES;
    this.#blocks.begin(frame, prefixBytes);
    return bytes.subarray(frame.start - prefixBytes, frame.start);
  }

  #takeParsedBytes(): Buffer {
    const chunks = this.#unread.splice(0);
    const all = chunks.length === 1 ? (chunks[0] as Buffer) : Buffer.concat(chunks);
    const length = this.#parsedBytes;
    this.#parsedBytes = 0;
    if (length < all.length) this.#unread.push(all.subarray(length));
    return all.subarray(0, length);
  }

  #startRewriting(): HpackEncoder {
    this.#encoder ??= new HpackEncoder();
    // An empty table is within every limit that the receiver may set, so the link need not follow its settings.
    this.#encoder.limitTable(0);
    return this.#encoder;
  }

  #send(frame: Buffer): void {
    if (this.#state !== 'reading') return;
    if (this.#earlyFrames === undefined) this.#outbox.add(frame);
    else this.#earlyFrames.push(frame);
  }
}
