import { Socket } from 'node:net';

type WriteCallback = (error?: Error | null) => void;
type Chunks = Parameters<NonNullable<Socket['_writev']>>[0];

const READ_EVENTS: readonly (string | symbol)[] = ['data', 'readable'];

/**
 * A socket that notices when its user expects bytes that have not come. It knows no protocol, so it goes by what the user does:
 * a write, a new listener for data and a timeout each show that more bytes are expected.
 */
export class WatchedSocket extends Socket {
  readonly #expectsResponses: boolean;
  /** The value of `bytesRead` when bytes were last expected, or -1. */
  #expectedAfterBytes = -1;

  /** @param expectsResponses whether a write shows that bytes are expected */
  constructor(expectsResponses: boolean) {
    super();
    this.#expectsResponses = expectsResponses;
    this.on('timeout', () => this.#expectAfter(this.bytesRead));
    this.on('newListener', (event: string | symbol) => {
      // The new listener may be content with the bytes in the buffer.
      if (READ_EVENTS.includes(event)) this.#expectAfter(this.bytesRead - this.readableLength);
    });
  }

  get awaitsResponse(): boolean {
    return this.bytesRead <= this.#expectedAfterBytes || (this.#expectsResponses && this.writableLength > 0);
  }

  get readerCount(): number {
    return this.listenerCount('data') + this.listenerCount('readable');
  }

  /** Forgets what was expected so far, such as by a listener that stays for the whole life of the socket. */
  expectNothing(): void {
    this.#expectedAfterBytes = -1;
  }

  override _write(chunk: unknown, encoding: BufferEncoding, callback: WriteCallback): void {
    if (this.#expectsResponses) this.#expectAfter(this.bytesRead);
    super._write(chunk, encoding, callback);
  }

  override _writev(chunks: Chunks, callback: WriteCallback): void {
    if (this.#expectsResponses) this.#expectAfter(this.bytesRead);
    super._writev?.(chunks, callback);
  }

  #expectAfter(bytes: number): void {
    this.#expectedAfterBytes = Math.max(this.#expectedAfterBytes, bytes);
  }
}
