// Limits the memory that the bodies of responses take while they arrive and are checked.

export const ANSWER_TOO_LARGE = 'ANSWER_TOO_LARGE';
export const DEFAULT_MAX_ANSWER_BYTES = 32 * 2 ** 20;
export const RAISE_THE_LIMIT = ' (in a scenario, maxAnswerBytes raises the limit)';

/** Limit for the memory of all responses that a thread is receiving, as a multiple of the limit for one response. */
const TOGETHER = 8;
/** A response up to this size is exempt from the limit for all responses together. */
const SMALL_BYTES = 64 * 2 ** 10;

/** Bytes held by all responses that this thread is receiving or checking. */
let heldBytes = 0;

export class AnswerTooLarge extends Error {
  override readonly name = 'AnswerTooLarge';
  readonly code = ANSWER_TOO_LARGE;

  /** @param what the start of the message, before the size, such as 'the body has' */
  constructor(what: string, maxBytes: number) {
    const size = maxBytes % 2 ** 20 === 0 ? `${maxBytes / 2 ** 20} MiB` : `${maxBytes} bytes`;
    super(`${what} more than ${size}${RAISE_THE_LIMIT}`);
  }
}

/** Counts the bytes of one response towards its own limit and towards the limit for all responses of the thread. */
export class AnswerRoom {
  readonly #maxBytes: number;
  #bytes = 0;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  get leftBytes(): number {
    return this.#maxBytes - this.#bytes;
  }

  /**
   * Counts more bytes of the response.
   * @throws AnswerTooLarge
   */
  take(bytes: number): void {
    const togetherBytes = TOGETHER * Math.max(this.#maxBytes, DEFAULT_MAX_ANSWER_BYTES);
    if (this.#bytes + bytes > this.#maxBytes) throw new AnswerTooLarge('the body has', this.#maxBytes);
    if (this.#bytes + bytes > SMALL_BYTES && heldBytes + bytes > togetherBytes)
      throw new AnswerTooLarge('the bodies of all responses in flight have', togetherBytes);
    this.#bytes += bytes;
    heldBytes += bytes;
  }

  /** Must be called when the response has ended, also after a failure. */
  release(): void {
    heldBytes -= this.#bytes;
    this.#bytes = 0;
  }
}

/** Pieces are joined in groups of this many, because a tiny buffer takes far more memory than its content. */
const GROUP = 1_024;

export class KeptBody {
  readonly #room: AnswerRoom;
  #pieces: Buffer[] = [];
  /** Number of leading entries of `#pieces` that are already joined groups. */
  #groups = 0;

  constructor(maxBytes: number) {
    this.#room = new AnswerRoom(maxBytes);
  }

  /**
   * Adds as much of the piece as fits into the size limit, and drops the rest. This method can throw only if the size limit is
   * above SMALL_BYTES.
   */
  addBeginning(piece: Buffer): void {
    if (this.#room.leftBytes > 0) this.add(piece.subarray(0, this.#room.leftBytes));
  }

  /** Keeps a copy, because connections reuse their read buffer. @throws AnswerTooLarge */
  add(piece: Buffer): void {
    this.#room.take(piece.length);
    // Most bodies have one piece, and `push` would allocate room for 17.
    if (this.#pieces.length === 0) this.#pieces = [Buffer.from(piece)];
    else if (this.#pieces.push(Buffer.from(piece)) - this.#groups === GROUP)
      this.#pieces.push(Buffer.concat(this.#pieces.splice(this.#groups++)));
  }

  get bytes(): Buffer {
    return this.#pieces.length === 1 ? (this.#pieces[0] as Buffer) : Buffer.concat(this.#pieces);
  }

  /** Must be called when the response has ended, also after a failure. */
  release(): void {
    this.#room.release();
    this.#pieces = [];
  }
}
