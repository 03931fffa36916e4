// Remembers how far the log is durable. This record is called the mark. A broken frame that the mark covers was durable once, so
// the log is corrupt. A broken frame after the mark is only a write that a crash cut short.
//
// The mark has two slots, written in turn, so one of them is always intact. A slot holds a checksum, the number of the last
// durable frame, and the number of the oldest segment that the log needs. Older segments may or may not exist. The mark is synced
// with every vote, with every new segment and when the log is closed. At other times the mark is written without a sync. Such a
// write survives the end of the process, and does not delay an append.

import { crc32 } from 'node:zlib';
import type { Cancel, Clock } from '../../runtime/clock.ts';
import type { LogFile, LogFolder } from './log-files.ts';
import { LogDamagedError, type Marked } from './log-replay.ts';

export const MARK_FILE = 'durable';

/** Distance between the mark's two slots. Each has its own sector, because a disk writes a sector completely or not at all. */
const SLOT_DISTANCE = 512;
const SLOT_BYTES = 20;
/** Size of a slot in earlier versions. They never deleted segments, so their slots lack the number of the oldest segment. */
const SHORT_SLOT_BYTES = 12;

/** Appends that become durable within this time share one write of the mark. */
const WRITE_DELAY_MS = 10;

export class LogMark implements Marked {
  readonly #file: LogFile;
  #frame: number;
  #firstSegment: number;
  /** Offset of the slot that holds the newest mark. */
  #slot: number;
  #writing: Promise<void> | undefined;
  readonly #clock: Clock;
  #cancelWrite: Cancel | undefined;

  private constructor(file: LogFile, { frame, firstSegment }: Marked, slot: number, clock: Clock) {
    this.#file = file;
    this.#clock = clock;
    this.#frame = frame;
    this.#firstSegment = firstSegment;
    this.#slot = slot;
  }

  /** Creates the mark if it is missing. Rejects with LogDamagedError if the mark cannot be read. */
  static async open(folder: LogFolder, clock: Clock): Promise<LogMark> {
    const isThere = (await folder.list()).some(({ name }) => name === MARK_FILE);
    const file = isThere ? await folder.open(MARK_FILE) : await folder.create(MARK_FILE);
    try {
      const bytes = await file.read(0, SLOT_DISTANCE + SLOT_BYTES);
      const slots = [0, SLOT_DISTANCE].map((offset) => bytes.subarray(offset, offset + SLOT_BYTES));
      const [first, second] = slots.map(decode);
      // The mark is corrupt only if both slots were written and neither is intact. A slot may be empty, because a log of an
      // earlier version has no mark, and a crash may have torn the very first write of the mark.
      if (first === undefined && second === undefined && slots.every((slot) => slot.some((byte) => byte !== 0)))
        throw new LogDamagedError(MARK_FILE, 0, 'the file that marks the durable end of the log is damaged in all its copies');
      const isSecond = isNewer(second, first);
      const newest = (isSecond ? second : first) ?? { frame: 0, firstSegment: 0 };
      return new LogMark(file, newest, isSecond ? SLOT_DISTANCE : 0, clock);
    } catch (error) {
      await file.close();
      throw error;
    }
  }

  get frame(): number {
    return this.#frame;
  }

  get firstSegment(): number {
    return this.#firstSegment;
  }

  /** Marks a frame as durable after a short delay. If that fails, the older mark is still valid. */
  advance(frame: number): void {
    this.#frame = frame;
    this.#cancelWrite ??= this.#clock.scheduleBackground(WRITE_DELAY_MS, () => {
      this.#cancelWrite = undefined;
      this.#writing = this.#write().catch(() => {});
    });
  }

  /**
   * Like `advance`, but resolves when the mark itself is durable.
   * @param firstSegment the oldest segment that the log needs
   */
  async sync(frame: number, firstSegment = this.#firstSegment): Promise<void> {
    this.#frame = frame;
    this.#firstSegment = firstSegment;
    this.#cancelWrite?.();
    this.#cancelWrite = undefined;
    await this.#writing;
    await this.#write();
    await this.#file.sync();
  }

  async close(): Promise<void> {
    this.#cancelWrite?.();
    await this.#writing;
    await this.#file.close();
  }

  async #write(): Promise<void> {
    const slot = SLOT_DISTANCE - this.#slot;
    await this.#file.write(slot, encode({ frame: this.#frame, firstSegment: this.#firstSegment }));
    this.#slot = slot;
  }
}

/** Whether slot `a` was written after slot `b`. This can be told because frame and segment numbers never decrease. */
function isNewer(a: Marked | undefined, b: Marked | undefined): boolean {
  if (a === undefined || b === undefined) return a !== undefined;
  return a.frame > b.frame || (a.frame === b.frame && a.firstSegment > b.firstSegment);
}

function encode({ frame, firstSegment }: Marked): Buffer {
  const bytes = Buffer.alloc(SLOT_BYTES);
  bytes.writeBigUInt64LE(BigInt(frame), 4);
  bytes.writeBigUInt64LE(BigInt(firstSegment), 12);
  bytes.writeUInt32LE(crc32(bytes.subarray(4)), 0);
  return bytes;
}

/** Decodes a slot. Returns undefined if it was never written, or only in part. */
function decode(slot: Buffer): Marked | undefined {
  const isWhole = (size: number) => slot.byteLength >= size && slot.readUInt32LE(0) === crc32(slot.subarray(4, size));
  if (isWhole(SLOT_BYTES)) return { frame: Number(slot.readBigUInt64LE(4)), firstSegment: Number(slot.readBigUInt64LE(12)) };
  return isWhole(SHORT_SLOT_BYTES) ? { frame: Number(slot.readBigUInt64LE(4)), firstSegment: 1 } : undefined;
}
