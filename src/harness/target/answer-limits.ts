// Limits the memory that the bodies of answers take while they arrive.

export const ANSWER_TOO_LARGE = 'ANSWER_TOO_LARGE';
export const DEFAULT_MAX_ANSWER_BYTES = 32 * 2 ** 20;

/** All answers under way in a thread may take this many times the limit of one. */
const TOGETHER = 8;
/** An answer up to this size never fails because of others. */
const SMALL_BYTES = 64 * 2 ** 10;

/** Bytes that the answers under way in this thread hold. */
let heldBytes = 0;

export class AnswerTooLarge extends Error {
  override readonly name = 'AnswerTooLarge';
  readonly code = ANSWER_TOO_LARGE;

  /** @param what the words before the size, such as 'the body has' */
  constructor(what: string, mostBytes: number) {
    const size = mostBytes % 2 ** 20 === 0 ? `${mostBytes / 2 ** 20} MiB` : `${mostBytes} bytes`;
    super(`${what} more than ${size} (maxAnswerBytes raises the limit)`);
  }
}

/** Counts the bytes of one answer. */
export class AnswerRoom {
  readonly mostBytes: number;
  #bytes = 0;

  constructor(mostBytes: number) {
    this.mostBytes = mostBytes;
  }

  /** @throws AnswerTooLarge */
  take(bytes: number): void {
    const togetherBytes = TOGETHER * Math.max(this.mostBytes, DEFAULT_MAX_ANSWER_BYTES);
    if (this.#bytes + bytes > this.mostBytes) throw new AnswerTooLarge('the body has', this.mostBytes);
    if (this.#bytes + bytes > SMALL_BYTES && heldBytes + bytes > togetherBytes)
      throw new AnswerTooLarge('the bodies of all answers under way have', togetherBytes);
    this.#bytes += bytes;
    heldBytes += bytes;
  }

  /** Call it when the answer has ended, however it did. */
  release(): void {
    heldBytes -= this.#bytes;
    this.#bytes = 0;
  }
}

const NOTHING: Buffer = Buffer.alloc(0);

/** Collects a body in one buffer, because a list of tiny pieces takes far more than their bytes. */
export class KeptBody {
  readonly #room: AnswerRoom;
  #buffer = NOTHING;
  #length = 0;

  constructor(mostBytes: number) {
    this.#room = new AnswerRoom(mostBytes);
  }

  get leftBytes(): number {
    return this.#room.mostBytes - this.#length;
  }

  /** @throws AnswerTooLarge */
  add(piece: Buffer): void {
    this.#room.take(piece.length);
    const length = this.#length + piece.length;
    // Most bodies are one piece, which needs no copy.
    if (this.#length === 0) this.#buffer = piece;
    else {
      if (length > this.#buffer.length) {
        const grown = Buffer.alloc(Math.min(length * 2, this.#room.mostBytes));
        this.#buffer.copy(grown, 0, 0, this.#length);
        this.#buffer = grown;
      }
      piece.copy(this.#buffer, this.#length);
    }
    this.#length = length;
  }

  /** Returns what has arrived, and forgets it. */
  take(): Buffer {
    const body = this.#buffer.subarray(0, this.#length);
    this.#room.release();
    this.#buffer = NOTHING;
    this.#length = 0;
    return body;
  }
}
