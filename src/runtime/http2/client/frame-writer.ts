// Collects the HTTP/2 frames of one turn of the event loop, and writes them with few system calls.

import { setImmediate } from 'node:timers';
import { FRAME_HEADER_BYTES } from '../numbers.ts';

/** Frames are appended to a buffer of this size. A written part is never reused, because the socket may still hold it. */
const BUFFER_BYTES = 32 * 2 ** 10;
/** Payloads below this size are copied byte by byte, which is faster than a call of `copy`. */
const SMALL_PAYLOAD_BYTES = 64;
/** Most requests in one write. The server can then work on them while the client prepares the next ones. */
const MAX_REQUESTS_PER_WRITE = 16;

export class FrameWriter {
  readonly #write: (bytes: Buffer) => void;
  #buffer = Buffer.alloc(0);
  /** The bytes from `#written` to `#end` wait to be written. */
  #written = 0;
  #end = 0;
  #waitingRequests = 0;
  #isScheduled = false;

  constructor(write: (bytes: Buffer) => void) {
    this.#write = write;
  }

  /** Adds a frame whose payload is `bytes` from `start` to `end`, at most 16 KiB. */
  add(type: number, flags: number, streamId: number, bytes: Buffer, start = 0, end = bytes.length): void {
    const length = end - start;
    if (this.#end + FRAME_HEADER_BYTES + length > this.#buffer.length) {
      this.flush();
      this.#buffer = Buffer.allocUnsafeSlow(BUFFER_BYTES);
      this.#written = this.#end = 0;
    }
    const buffer = this.#buffer;
    let at = buffer.writeInt32BE((length << 8) | type, this.#end);
    buffer[at] = flags;
    at = buffer.writeInt32BE(streamId, at + 1);
    this.#end = at + length;
    if (length >= SMALL_PAYLOAD_BYTES) bytes.copy(buffer, at, start, end);
    else for (let from = start; from < end; from++) buffer[at++] = bytes[from] as number;
    if (this.#isScheduled) return;
    this.#isScheduled = true;
    setImmediate(this.#flushScheduled);
  }

  /** Adds a frame whose payload is 32-bit numbers. */
  addNumbers(type: number, streamId: number, ...numbers: readonly number[]): void {
    const payload = Buffer.allocUnsafe(4 * numbers.length);
    for (const [at, number] of numbers.entries()) payload.writeUInt32BE(number, 4 * at);
    this.add(type, 0, streamId, payload);
  }

  /** Call it after the first frames of a request. */
  countRequest(): void {
    if (++this.#waitingRequests === MAX_REQUESTS_PER_WRITE) this.flush();
  }

  flush(): void {
    this.#waitingRequests = 0;
    if (this.#written === this.#end) return;
    const bytes = this.#buffer.subarray(this.#written, this.#end);
    this.#written = this.#end;
    this.#write(bytes);
  }

  readonly #flushScheduled = (): void => {
    this.#isScheduled = false;
    this.flush();
  };
}
