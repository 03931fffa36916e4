import { HpackEncoder } from '../../../../runtime/http2/hpack-encoder.ts';
import { FLAG, FRAME } from '../../../../runtime/http2/numbers.ts';
import { NO_BYTES, type StreamEditor } from '../stream-editor.ts';
import { encodeHeaderFrames, encodeNumberFrame, type Frame, type HeaderFrame, readPayload } from './frames.ts';

/**
 * Writes the frames that one side of an HTTP/2 connection is to get. Each frame of the sender goes to `forward` or `drop`.
 *
 * HPACK compresses each header block against the earlier ones. So once a block has been dropped or added, the receiver's table
 * differs from the sender's, and all further blocks are encoded again, without a table.
 */
export class Http2Relay {
  readonly #editor: StreamEditor;
  /** Undefined while the receiver can decode the sender's own header blocks. */
  #encoder: HpackEncoder | undefined;
  /** The link's own frames, while they wait for the sender's first frame, which must be its settings. */
  #earlyFrames: Buffer[] | undefined = [];
  #isClosed = false;

  constructor(editor: StreamEditor) {
    this.#editor = editor;
  }

  forward(frame: Frame): void {
    const encoder = this.#encoder;
    if (frame.headers === undefined || encoder === undefined) this.#editor.keep(frame.size);
    else {
      const headers = frame.headers.map(({ name, value }) => [name, value] as const);
      this.#editor.replace(frame.size, () => encodeHeaderFrames({ ...frame, payload: readPayload(frame), headers }, encoder));
    }
    if (this.#earlyFrames !== undefined) this.#editor.insert(Buffer.concat(this.#earlyFrames));
    this.#earlyFrames = undefined;
  }

  drop({ headers, size }: Frame): void {
    this.#editor.drop(size);
    if (headers !== undefined) this.#startRewriting();
  }

  /** Sends headers that end their stream. */
  sendLastHeaders(streamId: number, headers: HeaderFrame['headers']): void {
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

  close(): void {
    if (this.#encoder === undefined) this.#editor.passAhead();
    this.#isClosed = true;
  }

  #startRewriting(): HpackEncoder {
    this.#encoder ??= new HpackEncoder();
    // An empty table is within every limit that the receiver may set, so the link need not follow its settings.
    this.#encoder.limitTable(0);
    return this.#encoder;
  }

  #send(frame: Buffer): void {
    if (this.#isClosed) return;
    if (this.#earlyFrames === undefined) this.#editor.insert(frame);
    else this.#earlyFrames.push(frame);
  }
}
