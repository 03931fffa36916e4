// Writes a history during a run, one JSON object per line. Events are written in chunks, so
// recording one costs a microsecond and never a system call.

import { open } from 'node:fs/promises';
import { ExpectedError } from '../../runtime/exit-code.ts';
import type { Cancel, Clock } from '../../runtime/clock.ts';
import { systemClock } from '../../runtime/clock.ts';
import { errorMessage } from '../../runtime/error-message.ts';
import type { HistoryHeader, NewHistoryEvent } from './event.ts';
import { HISTORY_MODELS } from './event.ts';

export interface HistoryFile {
  append(text: string): Promise<void>;
  sync(): Promise<void>;
  close(): Promise<void>;
}

export interface HistoryWriterOptions {
  /** Chunk size in characters, at least 1. Default: 65,536. */
  readonly chunkSize?: number;
  /** Characters that may wait for a slow disk before `append` returns false. Default: 16 Mi. */
  readonly maxBuffered?: number;
  /**
   * Longest time that an event stays in memory, before it is written. Events in memory are lost if the harness is killed.
   * Default: 200.
   */
  readonly flushEveryMs?: number;
  readonly clock?: Clock;
  /** Creates a file that must not exist. Default: on disk. */
  readonly create?: (path: string) => Promise<HistoryFile>;
}

async function createOnDisk(path: string): Promise<HistoryFile> {
  const file = await open(path, 'ax');
  return { append: (text) => file.writeFile(text), sync: () => file.sync(), close: () => file.close() };
}

/** The error for a history that could not be written. Earlier events may or may not be in the file. */
export class HistoryWriteError extends ExpectedError {
  override readonly name = 'HistoryWriteError';
  readonly code = 'history_write';
}

/**
 * Invariants: (1) whole lines reach the file in order; (2) at most one write is in flight; (3) buffered text never exceeds twice
 * `maxBuffered`.
 */
export class HistoryWriter {
  readonly path: string;
  readonly #file: HistoryFile;
  readonly #chunkSize: number;
  readonly #maxBuffered: number;
  readonly #flushEveryMs: number;
  readonly #clock: Clock;
  #lines: string[] = [];
  #waiting = 0;
  #writing: Promise<void> | undefined;
  #writingSize = 0;
  #cancelFlush: Cancel | undefined;
  #failure: HistoryWriteError | undefined;
  #closing: Promise<void> | undefined;
  #count = 0;

  private constructor(path: string, file: HistoryFile, options: HistoryWriterOptions) {
    this.path = path;
    this.#file = file;
    this.#chunkSize = options.chunkSize ?? 65_536;
    this.#maxBuffered = options.maxBuffered ?? 16 * 1024 * 1024;
    this.#flushEveryMs = options.flushEveryMs ?? 200;
    this.#clock = options.clock ?? systemClock;
  }

  /**
   * Creates the file, with the header as its first line.
   * @throws RangeError for a bad option; HistoryWriteError when the file cannot be created
   */
  static async open(path: string, header: HistoryHeader, options: HistoryWriterOptions = {}): Promise<HistoryWriter> {
    if (!HISTORY_MODELS.includes(header.model)) throw new RangeError(`unknown history model: ${header.model}`);
    for (const name of ['chunkSize', 'maxBuffered', 'flushEveryMs'] as const) {
      const value = options[name];
      if (value !== undefined && !(value >= 1)) throw new RangeError(`${name} must be >= 1, not ${value}`);
    }
    let file: HistoryFile;
    try {
      file = await (options.create ?? createOnDisk)(path);
    } catch (error) {
      throw new HistoryWriteError(
        `cannot create ${path}: ${errorMessage(error)}. Give --results a folder that you may write to`,
        { cause: error },
      );
    }
    const writer = new HistoryWriter(path, file, options);
    writer.#add(JSON.stringify({ windtunnel: 'history', version: 1, ...header }));
    return writer;
  }

  /** Number of appended events, and index of the next one. */
  get count(): number {
    return this.#count;
  }

  /**
   * Returns false when the disk is behind: await `drained()` before appending much more.
   * @throws HistoryWriteError when a write failed, the writer is closed, or twice `maxBuffered`
   * is buffered; the event is then not recorded
   */
  append(event: NewHistoryEvent): boolean {
    if (this.#failure !== undefined) throw this.#failure;
    if (this.#closing !== undefined) throw new HistoryWriteError(`cannot append an event: the history ${this.path} is closed`);
    const line = JSON.stringify({ index: this.#count, ...event, value: event.value ?? null });
    if (this.#buffered + line.length > 2 * this.#maxBuffered) {
      throw new HistoryWriteError(
        `${this.path}: the disk is too slow to record the operations; ${this.#buffered} characters are waiting to be written. Lower the load, or give --results a folder on a faster disk`,
      );
    }
    this.#count++;
    this.#add(line);
    return this.#buffered < this.#maxBuffered;
  }

  /** Resolves when the buffer is below half of `maxBuffered`. @throws HistoryWriteError */
  async drained(): Promise<void> {
    while (this.#failure === undefined && this.#buffered >= this.#maxBuffered / 2) await this.#flush();
    if (this.#failure !== undefined) throw this.#failure;
  }

  /**
   * Flushes, syncs and closes the file. Repeated calls wait for the first call.
   * @throws HistoryWriteError when any write failed: the file then has only the beginning
   */
  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  get #buffered(): number {
    return this.#waiting + this.#writingSize;
  }

  #add(line: string): void {
    this.#lines.push(line);
    this.#waiting += line.length + 1;
    if (this.#waiting >= this.#chunkSize) this.#startWriting();
    else this.#cancelFlush ??= this.#clock.scheduleBackground(this.#flushEveryMs, () => this.#startWriting());
  }

  #startWriting(): void {
    this.#cancelFlush?.();
    this.#cancelFlush = undefined;
    if (this.#writing !== undefined || this.#lines.length === 0 || this.#failure !== undefined) return;
    const text = `${this.#lines.join('\n')}\n`;
    this.#lines = [];
    this.#writingSize = this.#waiting;
    this.#waiting = 0;
    // This promise never rejects. A write error is stored, and thrown to the next caller.
    this.#writing = this.#file.append(text).then(
      () => this.#finishWriting(),
      (error: unknown) => {
        this.#fail(error);
        this.#finishWriting();
      },
    );
  }

  #finishWriting(): void {
    this.#writing = undefined;
    this.#writingSize = 0;
    if (this.#waiting >= this.#chunkSize) this.#startWriting();
    else if (this.#lines.length > 0 && this.#closing === undefined) {
      this.#cancelFlush ??= this.#clock.scheduleBackground(this.#flushEveryMs, () => this.#startWriting());
    }
  }

  async #flush(): Promise<void> {
    this.#startWriting();
    await this.#writing;
  }

  async #close(): Promise<void> {
    while (this.#failure === undefined && (this.#writing !== undefined || this.#lines.length > 0)) await this.#flush();
    this.#cancelFlush?.();
    if (this.#failure === undefined) await this.#file.sync().catch((error: unknown) => this.#fail(error));
    await this.#file.close().catch((error: unknown) => this.#fail(error));
    if (this.#failure !== undefined) throw this.#failure;
  }

  #fail(error: unknown): void {
    this.#failure ??= new HistoryWriteError(
      `cannot write ${this.path}: ${errorMessage(error)}. Free some disk space, or choose another folder with --results`,
      { cause: error },
    );
  }
}
