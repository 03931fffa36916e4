// Reads the log when a node starts: all segments in order, from the oldest that is needed. Finds a write that a crash left
// unfinished, and refuses a log that is corrupt in any other way.

import { join } from 'node:path';
import { BytesError, ByteReader } from '../store/bytes.ts';
import { FIRST_RULES } from '../store/rules.ts';
import { known } from '../../runtime/assert.ts';
import { Configurations } from '../raft/configuration.ts';
import type { Base, Entry, HardState } from '../raft/protocol.ts';
import type { LogFile, LogFolder } from './log-files.ts';
import {
  decodeFrameHeader,
  decodeSegmentHeader,
  FRAME_HEADER_BYTES,
  HEADER_BYTES,
  headerBytesOf,
  isIntact,
  readRecords,
  seedOf,
} from './log-format.ts';
import type { LogRecord, SegmentHeader, SegmentStart } from './log-format.ts';

/**
 * The log is corrupt. The node must not start: it could break promises it made to
 * others.
 */
export class LogDamagedError extends Error {
  override readonly name = 'LogDamagedError';
  readonly code = 'log-damaged';
  readonly file: string;
  /** Byte offset in the file at which the corrupt data begins. */
  readonly offset: number;

  readonly problem: string;

  constructor(file: string, offset: number, problem: string, folder = '') {
    super(`the log is damaged in ${join(folder, file)} at byte ${offset}: ${problem}`);
    this.file = file;
    this.offset = offset;
    this.problem = problem;
  }
}

export interface CutTail {
  readonly file: string;
  readonly offset: number;
  readonly bytes: number;
}

export interface LogTail {
  readonly header: SegmentHeader;
  readonly file: string;
  readonly size: number;
  /** Bytes from this offset on may be in the page cache only. */
  readonly doubtfulFrom: number;
}

export interface ReplayedLog {
  readonly hardState: HardState;
  /** The last entry before `entries`. Undefined if the log was never compacted and no segment header names a base. */
  readonly base: Base | undefined;
  /** The cluster configurations in the log and before it. Undefined if no segment header names them. */
  readonly configurations: Configurations | undefined;
  readonly entries: Entry[];
  /** The log's segments, oldest first. */
  readonly segments: readonly LogSegment[];
  /** Where appending resumes. Undefined without segments. */
  readonly tail: LogTail | undefined;
  readonly nextFrame: number;
  readonly lastChecksum: number;
  readonly cut: CutTail | undefined;
}

/** The part of the log that is known to have been durable; see log-mark.ts. */
export interface Marked {
  /** Number of the last durable frame. 0 for none. */
  readonly frame: number;
  /** Number of the oldest segment that must be there. 0 if unknown. */
  readonly firstSegment: number;
}

export interface LogSegment {
  readonly segment: number;
  /** Last index of the log when the segment began. */
  readonly baseIndex: number;
}

export const segmentName = (segment: number) => `log-${String(segment).padStart(10, '0')}.wal`;

const CHUNK_BYTES = 1 << 20;

/** Returns the number of a segment's file. Undefined for other files. */
export function segmentOf(name: string): number | undefined {
  const number = /^log-(\d{10})\.wal$/.exec(name)?.[1];
  return number === undefined ? undefined : Number(number);
}

/**
 * @param hasFirstRules see LogOptions
 * @throws LogDamagedError, or what the file system throws
 */
export async function replayLog(folder: LogFolder, mark: Marked, hasFirstRules = false): Promise<ReplayedLog> {
  return new Replay(folder, mark, hasFirstRules).run();
}

interface SegmentFile {
  readonly name: string;
  readonly size: number;
  readonly segment: number;
}

class Replay {
  readonly #folder: LogFolder;
  readonly #durableFrame: number;
  readonly #firstSegment: number;
  readonly #hasFirstRules: boolean;
  #base: Base | undefined;
  #configurations: Configurations | undefined;
  #entries: Entry[] = [];
  readonly #replayed: LogSegment[] = [];
  #hardState: HardState = { term: 0, votedFor: undefined };
  #nextFrame = 1;
  #lastChecksum = 0;
  #tail: ReplayedLog['tail'];
  #cut: CutTail | undefined;

  constructor(folder: LogFolder, { frame, firstSegment }: Marked, hasFirstRules: boolean) {
    this.#hasFirstRules = hasFirstRules;
    this.#folder = folder;
    this.#durableFrame = frame;
    this.#firstSegment = firstSegment;
  }

  async run(): Promise<ReplayedLog> {
    const { segments, leftovers } = await this.#segments();
    // Drop a last segment whose header is unfinished. It has no entries, because a header is synced before anything follows it.
    const last = segments.at(-1);
    const unfinished = last !== undefined && (await this.#isUnfinished(last)) ? segments.pop() : undefined;
    for (const [at, { name, size, segment }] of segments.entries()) {
      const file = await this.#folder.open(name);
      try {
        await this.#readSegment(file, name, size, segment, unfinished === undefined && at + 1 === segments.length);
      } finally {
        await file.close();
      }
    }
    if (this.#nextFrame <= this.#durableFrame) {
      const { file, size } = this.#tail ?? { file: segmentName(Math.max(1, this.#firstSegment)), size: 0 };
      throw new LogDamagedError(
        file,
        size,
        `the log ends before frame ${this.#nextFrame}, but frame ${this.#durableFrame} was durable`,
      );
    }
    if (unfinished !== undefined) this.#cut = { file: unfinished.name, offset: 0, bytes: unfinished.size };
    for (const { name } of [...leftovers, ...(unfinished ? [unfinished] : [])]) await this.#folder.remove(name);
    if (unfinished !== undefined) await this.#folder.sync();
    return {
      hardState: this.#hardState,
      base: this.#base && {
        ...this.#base,
        configuration: known(this.#configurations, 'it came with the base').at(this.#base.index),
      },
      configurations: this.#configurations,
      entries: this.#entries,
      segments: this.#replayed,
      tail: this.#tail,
      nextFrame: this.#nextFrame,
      lastChecksum: this.#lastChecksum,
      cut: this.#cut,
    };
  }

  /** Finds the segments that are needed, and older segments that were deleted but came back in a crash. */
  async #segments(): Promise<{ segments: SegmentFile[]; leftovers: SegmentFile[] }> {
    const files = (await this.#folder.list()).flatMap(({ name, size }) => {
      const segment = segmentOf(name);
      return segment === undefined ? [] : [{ name, size, segment }];
    });
    files.sort((a, b) => a.segment - b.segment);
    const first = this.#firstSegment || (files[0]?.segment ?? 1);
    const segments = files.filter(({ segment }) => segment >= first);
    for (const [at, { name, segment }] of segments.entries())
      if (segment !== first + at)
        throw new LogDamagedError(
          segmentName(first + at),
          0,
          `the segment is missing, although the later segment ${name} exists`,
        );
    return { segments, leftovers: files.filter(({ segment }) => segment < first) };
  }

  async #isUnfinished({ name, size }: SegmentFile): Promise<boolean> {
    if (size > HEADER_BYTES) return false;
    const file = await this.#folder.open(name);
    try {
      const bytes = await file.read(0, HEADER_BYTES);
      return size <= headerBytesOf(bytes) && typeof decodeSegmentHeader(bytes) === 'string';
    } finally {
      await file.close();
    }
  }

  async #readSegment(file: LogFile, name: string, size: number, segment: number, last: boolean): Promise<void> {
    const chunks = new Chunks(file, size);
    const beginning = (await chunks.peek(Math.min(size, HEADER_BYTES))) ?? Buffer.alloc(0);
    const header = decodeSegmentHeader(beginning);
    if (typeof header === 'string') throw new LogDamagedError(name, 0, header);
    chunks.skip(headerBytesOf(beginning));
    if (header.segment !== segment)
      throw new LogDamagedError(
        name,
        0,
        `the segment's header has the number ${header.segment}, which does not match its file name`,
      );
    if (this.#replayed.length === 0) this.#beginAt(header, name);
    if (header.firstFrame !== this.#nextFrame || header.previousChecksum !== this.#lastChecksum)
      throw new LogDamagedError(
        name,
        0,
        `the segment does not continue the previous one: frame ${this.#nextFrame} is missing or was replaced`,
      );
    if (header.start !== undefined) this.#beginSegment(header.start);
    // A segment of version 1 does not record the entry that precedes it (its base), so the log cannot begin with that segment.
    this.#replayed.push({ segment, baseIndex: header.start === undefined ? Infinity : this.#lastIndex });
    const seed = seedOf(header.salt);
    let doubtfulFrom = this.#nextFrame > this.#durableFrame ? 0 : size;
    while (chunks.offset < size) {
      const { offset } = chunks;
      if (this.#nextFrame > this.#durableFrame) doubtfulFrom = Math.min(doubtfulFrom, offset);
      const frame = await this.#takeFrame(chunks, seed);
      if (typeof frame !== 'string') {
        this.#applyFrame(frame, name, offset, this.#hasFirstRules && header.start === undefined);
        continue;
      }
      // Trailing zeros are preallocated space. If zeros have overwritten frames, the durability mark (log-mark.ts) or the next
      // segment's header shows that frames are missing.
      const rest = await file.read(offset, size - offset);
      if (rest.some((byte) => byte !== 0)) {
        // Only the last segment can have a torn end, because a segment is fully synced before the next one begins.
        if (!last) throw new LogDamagedError(name, offset, frame);
        this.#checkTornTail(rest, name, offset, seed, frame);
        this.#cut = { file: name, offset, bytes: rest.length };
      }
      this.#tail = { header, file: name, size: offset, doubtfulFrom: Math.min(doubtfulFrom, offset) };
      return;
    }
    this.#tail = { header, file: name, size, doubtfulFrom };
  }

  /** Restores the state that the deleted segments held, from the header of the first remaining segment. */
  #beginAt({ start, firstFrame, previousChecksum }: SegmentHeader, name: string): void {
    if (start === undefined && firstFrame > 1) throw new LogDamagedError(name, 0, 'the segments before this one are missing');
    this.#base = start?.base;
    this.#configurations = start && new Configurations(start.configurations);
    this.#nextFrame = firstFrame;
    this.#lastChecksum = previousChecksum;
  }

  /**
   * Applies a segment's header. If the header disagrees with the earlier segments on where the log ends, a snapshot replaced the
   * log, and the earlier entries are dropped.
   */
  #beginSegment({ hardState, base, configurations }: SegmentStart): void {
    this.#hardState = hardState;
    this.#base ??= { ...base, index: 0, term: 0 };
    this.#configurations ??= new Configurations(configurations);
    if (base.index === this.#lastIndex && base.term === this.#lastTerm) return;
    this.#base = base;
    this.#configurations = new Configurations(configurations);
    this.#entries = [];
  }

  get #lastIndex(): number {
    return (this.#base?.index ?? 0) + this.#entries.length;
  }

  get #lastTerm(): number {
    return this.#entries.at(-1)?.term ?? this.#base?.term ?? 0;
  }

  /** Returns the next frame, or what is wrong with it. */
  async #takeFrame(chunks: Chunks, seed: number): Promise<Buffer | string> {
    const start = await chunks.peek(FRAME_HEADER_BYTES);
    if (start === undefined) return 'a frame is cut short';
    const { length, frame } = decodeFrameHeader(start);
    const whole = await chunks.peek(FRAME_HEADER_BYTES + length);
    if (whole === undefined) return `a frame of ${length} bytes is cut short`;
    if (!isIntact(whole, seed)) return 'the checksum of a frame is wrong';
    if (frame !== this.#nextFrame) return `found frame ${frame} where frame ${this.#nextFrame} was expected`;
    chunks.skip(whole.byteLength);
    return whole;
  }

  /** Throws LogDamagedError unless these broken bytes at the end of the log can be a write that a crash cut short. */
  #checkTornTail(tail: Buffer, name: string, offset: number, seed: number, problem: string): void {
    if (this.#nextFrame <= this.#durableFrame) throw new LogDamagedError(name, offset, `${problem}, and it was durable`);
    if (hasIntactFrame(tail, seed, this.#nextFrame))
      throw new LogDamagedError(name, offset, `${problem}, and intact frames follow it`);
  }

  #applyFrame(frame: Buffer, name: string, offset: number, isOfFirstRules: boolean): void {
    try {
      for (const record of readRecords(new ByteReader(frame.subarray(FRAME_HEADER_BYTES)))) {
        // Mark old commands with the version of their rules. This changes only the copy in memory, not the file. The store and
        // other nodes receive that copy.
        if (isOfFirstRules) for (const { kind, data } of record.entries) if (kind === 'command') data[0] = FIRST_RULES.version;
        this.#applyRecord(record);
      }
    } catch (error) {
      if (error instanceof BytesError) throw new LogDamagedError(name, offset, error.message);
      throw error;
    }
    this.#nextFrame++;
    this.#lastChecksum = decodeFrameHeader(frame).checksum;
  }

  #applyRecord({ hardState, entries }: LogRecord): void {
    if (hardState !== undefined) {
      if (hardState.term < this.#hardState.term)
        throw new BytesError(
          `the log's Raft term must never decrease, but it goes from ${this.#hardState.term} to ${hardState.term}`,
        );
      this.#hardState = hardState;
    }
    const [first] = entries;
    const last = entries.at(-1);
    if (first === undefined || last === undefined) return;
    if (first.index < 1 || first.index > this.#lastIndex + 1)
      throw new BytesError(`the log's indexes are not consecutive: entry ${first.index} follows entry ${this.#lastIndex}`);
    if (this.#base !== undefined && first.index <= this.#base.index)
      this.#moveBase(this.#base, entries, Math.min(last.index, this.#base.index));
    this.#configurations?.append(entries);
    const baseIndex = this.#base?.index ?? 0;
    this.#entries.length = Math.max(0, first.index - baseIndex - 1);
    let term = Math.max(1, this.#lastTerm);
    for (const entry of entries) {
      if (entry.index <= baseIndex) continue;
      if (entry.term < term)
        throw new BytesError(`entry ${entry.index} has term ${entry.term}, which is lower than the previous term ${term}`);
      term = entry.term;
      this.#entries.push(entry);
    }
  }

  /**
   * Handles entries that overwrite part of a deleted segment, including the base (the last entry of the deleted segments). That
   * can happen because the base was not yet committed when these entries were written. Later records of the log lead to the
   * committed entry at that index.
   */
  #moveBase(base: Base, entries: readonly Entry[], index: number): void {
    const replacement = entries.find((entry) => entry.index === index) as Entry;
    this.#base = { ...base, index, term: replacement.term };
    this.#entries = [];
  }
}

/** Whether `tail` has an intact frame, at any offset, after the broken frame with the number `expected`. */
function hasIntactFrame(tail: Buffer, seed: number, expected: number): boolean {
  const most = expected + Math.ceil(tail.byteLength / FRAME_HEADER_BYTES);
  for (let offset = 1; offset + FRAME_HEADER_BYTES < tail.byteLength; offset++) {
    const { length, frame } = decodeFrameHeader(tail, offset);
    // Check the frame number first. It rules out nearly every offset, so few checksums are computed.
    if (frame <= expected || frame > most || length === 0) continue;
    const end = offset + FRAME_HEADER_BYTES + length;
    if (end <= tail.byteLength && isIntact(tail.subarray(offset, end), seed)) return true;
  }
  return false;
}

/**
 * Reads a file from front to back. Returns views of large chunks, which entries keep without a
 * copy.
 */
class Chunks {
  readonly #file: LogFile;
  readonly #size: number;
  #chunk: Buffer = Buffer.alloc(0);
  #position = 0;
  offset = 0;

  constructor(file: LogFile, size: number) {
    this.#file = file;
    this.#size = size;
  }

  /** Returns the next `bytes` bytes without consuming them, or undefined if the file has fewer left. */
  async peek(bytes: number): Promise<Buffer | undefined> {
    if (this.#size - this.offset < bytes) return undefined;
    if (this.#chunk.byteLength - this.#position < bytes) {
      const wanted = Math.min(Math.max(bytes, CHUNK_BYTES), this.#size - this.offset);
      this.#chunk = await this.#file.read(this.offset, wanted);
      this.#position = 0;
      if (this.#chunk.byteLength < bytes) return undefined;
    }
    return this.#chunk.subarray(this.#position, this.#position + bytes);
  }

  async take(bytes: number): Promise<Buffer | undefined> {
    const taken = await this.peek(bytes);
    if (taken !== undefined) this.skip(bytes);
    return taken;
  }

  skip(bytes: number): void {
    this.#position += bytes;
    this.offset += bytes;
  }
}
