// The log file of a program. Writing never throws. A log that grows too large is truncated, with a note. Secrets are hidden,
// because logs are stored with results that people share.

import { type FileHandle, mkdir, open } from 'node:fs/promises';
import { dirname } from 'node:path';
import { errorMessage } from '../../../runtime/error-message.ts';
import { hasLoadSecrets, hideLoadSecrets, hideSecrets } from '../../../runtime/secrets.ts';

export interface LogFileOptions {
  /** Called once with a note for the user, when the log is truncated. Default: `sayCut`. */
  readonly onCut?: (note: string) => void;
  /** Bytes that this log may add to the file before it is truncated. Default 100 MiB. */
  readonly mostBytes?: number;
  /** Whether to overwrite an existing file. Default: append. */
  readonly replaces?: boolean;
}

/** Default size limit of a log. It also bounds the memory of lines that wait for a slow disk. */
const MAX_BYTES = 100 << 20;
/** Number of characters kept from the end of a truncated log, because the last lines say why a program exited. */
const KEPT_END = 65_536;
/** Maximum number of bytes that are removed from a log when the disk is full, to make room for the run's result. */
const ROOM_BYTES = 16 << 20;
/** Size of one read. It must exceed the longest line that `readLines` passes on. */
const CHUNK_BYTES = 1 << 20;

export function sayCut(note: string): void {
  process.stderr.write(`windtunnel: ${note}\n`);
}

export class LogFile {
  readonly #path: string;
  readonly #onCut: (note: string) => void;
  readonly #mostBytes: number;
  #file: FileHandle | undefined;
  /** Size of the file when it was opened. Those bytes are never truncated. */
  #foundBytes = 0;
  #acceptedBytes = 0;
  #waiting = '';
  #writing: Promise<void>;
  /** Why the log was truncated. Undefined while it is complete. */
  #reason: string | undefined;
  #end = '';

  /** Makes the file and its folder. */
  constructor(path: string, { onCut = sayCut, mostBytes = MAX_BYTES, replaces = false }: LogFileOptions = {}) {
    this.#path = path;
    this.#onCut = onCut;
    this.#mostBytes = mostBytes;
    this.#writing = this.#open(replaces).catch((error: unknown) => this.#fail(error));
  }

  write(line: string): void {
    const text = `${line}\n`;
    if (this.#reason === undefined) {
      this.#acceptedBytes += Buffer.byteLength(text);
      if (this.#acceptedBytes <= this.#mostBytes) return this.#queue(text);
      this.#cut(`it has reached ${this.#mostBytes.toLocaleString('en-US')} bytes`);
      this.#queue(this.#mark);
    }
    this.#end += text;
    if (this.#end.length > 2 * KEPT_END) this.#end = lastLinesOf(this.#end);
  }

  /**
   * Adds the last lines to a log that was truncated, and hides secrets that became known only after they were logged. Never
   * rejects.
   */
  async close(): Promise<void> {
    await this.#writing;
    const file = this.#file;
    this.#file = undefined;
    await file?.appendFile(hideSecrets(lastLinesOf(this.#end))).catch(() => {});
    await file?.close().catch(() => {});
    if (file !== undefined && hasLoadSecrets()) await hideLateSecrets(this.#path, this.#foundBytes).catch(() => {});
  }

  get #mark(): string {
    return `[windtunnel: log cut here, because ${this.#reason}. Its last lines follow when it is closed.]\n`;
  }

  async #open(replaces: boolean): Promise<void> {
    await mkdir(dirname(this.#path), { recursive: true });
    this.#file = await open(this.#path, 'a');
    if (replaces) await this.#file.truncate(0);
    this.#foundBytes = (await this.#file.stat()).size;
  }

  #queue(text: string): void {
    if (this.#waiting === '') this.#writing = this.#writing.then(() => this.#flush());
    this.#waiting += text;
  }

  async #flush(): Promise<void> {
    const text = this.#waiting;
    this.#waiting = '';
    if (text !== '') await this.#file?.appendFile(hideSecrets(text)).catch((error: unknown) => this.#fail(error, text));
  }

  async #fail(cause: unknown, unwritten = ''): Promise<void> {
    this.#end = lastLinesOf(`${unwritten}${this.#waiting}${this.#end}`);
    this.#waiting = '';
    this.#cut(`it cannot be written (${errorMessage(cause)})`);
    await this.#giveRoom().catch(() => {});
  }

  async #giveRoom(): Promise<void> {
    const file = this.#file;
    if (file === undefined) return;
    const { size } = await file.stat();
    const ownBytes = Math.max(0, size - this.#foundBytes);
    await file.truncate(size - Math.min(ROOM_BYTES, Math.floor(ownBytes * 0.9)));
    await file.appendFile(`\n${this.#mark}`);
  }

  #cut(reason: string): void {
    if (this.#reason === undefined) this.#onCut(`the log ${this.#path} is cut, because ${reason}`);
    this.#reason = reason;
  }
}

/**
 * Hides tokens and cookies that a member logged before the harness knew that they are secrets. The harness learns that only when
 * the load receives them. The text only shrinks, so it is rewritten in place, which also works on a full disk.
 */
async function hideLateSecrets(path: string, fromByte: number): Promise<void> {
  const file = await open(path, 'r+');
  try {
    const { size } = await file.stat();
    const buffer = Buffer.allocUnsafe(CHUNK_BYTES);
    let [readAt, writeAt] = [fromByte, fromByte];
    while (readAt < size) {
      const { bytesRead } = await file.read(buffer, 0, CHUNK_BYTES, readAt);
      if (bytesRead === 0) break;
      const lines = buffer.subarray(0, buffer.lastIndexOf('\n', bytesRead - 1) + 1 || bytesRead);
      const text = lines.toString();
      const hidden = hideLoadSecrets(text);
      // Cap the output at the input's length. If truncation has split a UTF-8 character, decoding and encoding it again could
      // make it longer.
      const bytes = hidden === text ? lines : Buffer.from(hidden).subarray(0, lines.length);
      if (bytes !== lines || writeAt !== readAt) await file.write(bytes, 0, bytes.length, writeAt);
      readAt += lines.length;
      writeAt += bytes.length;
    }
    if (writeAt < readAt) await file.truncate(writeAt);
  } finally {
    await file.close();
  }
}

/** Returns the end of `text`. It starts at a line boundary, because half a secret would not be recognised and hidden. */
function lastLinesOf(text: string): string {
  return text.length <= KEPT_END ? text : text.slice(text.indexOf('\n', text.length - KEPT_END) + 1);
}
