// Raft's write-ahead log on disk. It makes the core's records durable before any message that
// depends on them is sent. Segments only grow, and are deleted when nobody needs their entries.

import { randomBytes } from 'node:crypto';
import { ExpectedError } from '../../runtime/exit-code.ts';
import { assert, AssertionError } from '../../runtime/assert.ts';
import { systemClock } from '../../runtime/clock.ts';
import type { Clock } from '../../runtime/clock.ts';
import { errorMessage } from '../../runtime/error-message.ts';
import { Configurations } from '../raft/configuration.ts';
import type { Base, Configuration, Entry, HardState } from '../raft/protocol.ts';
import { ByteWriter } from '../store/bytes.ts';
import { openLogFolder } from './log-files.ts';
import type { LogFile, LogFolder } from './log-files.ts';
import { encodeSegmentHeader, HEADER_BYTES, seedOf, writeFrame } from './log-format.ts';
import type { LogRecord, SegmentStart } from './log-format.ts';
import { LogMark } from './log-mark.ts';
import { LogDamagedError, replayLog, segmentName } from './log-replay.ts';
import type { CutTail, LogSegment, ReplayedLog } from './log-replay.ts';

/**
 * A write or fsync failed. Whether the append reached the disk is unknown until the log is
 * opened again.
 */
export class LogWriteError extends ExpectedError {
  override readonly name = 'LogWriteError';
  /** `disk-full`: no space, or beyond the quota. */
  readonly code: 'log-write-failed' | 'disk-full';
  constructor(cause: unknown) {
    const systemCode = (cause as NodeJS.ErrnoException | undefined)?.code;
    const full = systemCode === 'ENOSPC' || systemCode === 'EDQUOT';
    const detail = errorMessage(cause);
    super(full ? `the disk is full: cannot write the log (${detail})` : `cannot write the log: ${detail}`, { cause });
    this.code = full ? 'disk-full' : 'log-write-failed';
  }
}

/** The log is closed, and the append was not written. */
export class LogClosedError extends Error {
  override readonly name = 'LogClosedError';
  readonly code = 'log-closed';
}

/** The fsync that made an append durable. `bytes` is 0 if there was nothing to write. */
export interface Sync {
  readonly seconds: number;
  readonly bytes: number;
}

export interface RaftLog {
  /** Hard state found on opening. { term: 0, votedFor: undefined } in a new log. */
  readonly hardState: HardState;
  /** The last entry before `entries`, as found at opening. */
  readonly base: Base;
  /** The latest configuration in the log. */
  readonly configuration: Configuration;
  /** All entries found at opening. The owner may change the array. */
  readonly entries: Entry[];
  /** Whether the log was just created. */
  readonly isNew: boolean;
  /** A write torn by a crash, truncated on opening. Nothing in it was ever acknowledged. */
  readonly cut: CutTail | undefined;
  /**
   * Appends records in order. Resolves when they, and everything before them, are durable. Calls
   * made while an append runs share the next fsync.
   *
   * Throws AssertionError for entries that leave a gap or go back in term. After a LogWriteError,
   * all calls reject with it: after a failed fsync the kernel may drop the pages and report the
   * next one as good (P. Rebello et al., "Can Applications Recover from fsync Failures?", USENIX
   * ATC 2020), so only a restart can tell what is on disk.
   */
  append(batch: readonly LogRecord[]): Promise<Sync>;
  /**
   * Lets the log forget the entries up to `index`, which must be committed. They are deleted with their segment when the next
   * segment begins. So a log that is opened again may still have some of these entries.
   */
  compact(index: number): void;
  /** Waits for running appends. */
  close(): Promise<void>;
}

export interface LogOptions {
  /** Bytes at which a new segment begins, at least 2 KiB. Default 8 MiB. */
  readonly segmentBytes?: number;
  /** Cluster configuration to use if the log does not name its voters, because the log is new or from an earlier version. */
  readonly configuration?: Configuration;
  /**
   * Whether the commands in segments of version 1 were committed under the SQL rules of the first release; see upgrade.ts. If so,
   * these commands are marked with the version of those rules when they are read, and nothing is appended to these segments.
   */
  readonly hasFirstRules?: boolean;
  /** The log opens as if it had been compacted up to this index, which must be committed. Default 0. */
  readonly hiddenThrough?: number;
  /**
   * Called after each fsync of records with its duration in seconds and the bytes it made durable.
   */
  readonly onFsync?: (seconds: number, bytes: number) => void;
  readonly clock?: Clock;
}

export interface LogFolderOptions extends LogOptions {
  readonly folder: string;
  /** Injects faults between the log and its files. */
  readonly around?: (folder: LogFolder) => LogFolder;
}

/**
 * Opens the log in a folder, which is made if missing. Rejects with LogDamagedError if the log is
 * corrupt, or with the file system's error.
 */
export async function openLog({ folder, around = (same) => same, ...options }: LogFolderOptions): Promise<RaftLog> {
  try {
    return await openLogIn(around(await openLogFolder(folder)), options);
  } catch (error) {
    // Add the folder to the message, so that the user can find the file.
    if (error instanceof LogDamagedError) throw new LogDamagedError(error.file, error.offset, error.problem, folder);
    throw error;
  }
}

/** Like openLog, on any disk. */
export async function openLogIn(folder: LogFolder, options: LogOptions = {}): Promise<RaftLog> {
  const { segmentBytes = 8 << 20 } = options;
  assert(
    Number.isSafeInteger(segmentBytes) && segmentBytes >= 2 * HEADER_BYTES,
    `segments have at least ${2 * HEADER_BYTES} bytes, not ${segmentBytes}`,
  );
  const mark = await LogMark.open(folder, options.clock ?? systemClock);
  try {
    const replayed = await replayLog(folder, mark, options.hasFirstRules);
    const log = new SegmentedLog(folder, mark, replayed, { ...options, segmentBytes });
    await log.openTail(replayed.tail, options.hasFirstRules === true);
    return log;
  } catch (error) {
    await mark.close();
    throw error;
  }
}

interface Waiting {
  readonly batch: readonly LogRecord[];
  /** Approximate size of the batch. */
  readonly bytes: number;
  readonly resolve: (sync: Sync) => void;
  readonly reject: (error: Error) => void;
}

const NOTHING_TO_WRITE: Sync = { seconds: 0, bytes: 0 };

/** A frame is one write and one fsync. Beyond this size, appends go into the next frame. */
const FRAME_TARGET_BYTES = 8 << 20;

class SegmentedLog implements RaftLog {
  readonly hardState: HardState;
  readonly base: Base;
  readonly entries: Entry[];
  readonly isNew: boolean;
  readonly cut: CutTail | undefined;
  readonly #folder: LogFolder;
  readonly #mark: LogMark;
  readonly #segmentBytes: number;
  readonly #onFsync: (seconds: number, bytes: number) => void;
  readonly #clock: Clock;
  readonly #frameBytes = new ByteWriter(64 << 10);

  // Index and term of the last entry that was passed to `append`. The next append is checked against them.
  #lastIndex: number;
  #lastTerm: number;
  #term: number;

  #end: Pick<SegmentStart, 'hardState' | 'base'>;
  #configurations: Configurations;
  #compactedIndex = 0;
  /** The log's segments, oldest first. */
  #segments: LogSegment[];

  #waiting: Waiting[] = [];
  #running: Promise<void> | undefined;
  #failure: Error | undefined;

  #file: LogFile | undefined;
  #size = 0;
  #seed = 0;
  #nextFrame: number;
  #lastChecksum: number;

  constructor(
    folder: LogFolder,
    mark: LogMark,
    replayed: ReplayedLog,
    { segmentBytes, configuration = { voters: [] }, hiddenThrough = 0, onFsync, clock }: LogOptions & { segmentBytes: number },
  ) {
    this.#folder = folder;
    this.#mark = mark;
    this.#segmentBytes = segmentBytes;
    this.#onFsync = onFsync ?? (() => {});
    this.#clock = clock ?? systemClock;
    this.hardState = replayed.hardState;
    this.base = replayed.base ?? { index: 0, term: 0, configuration };
    this.entries = replayed.entries;
    this.isNew = replayed.tail === undefined;
    this.cut = replayed.cut;
    this.#configurations = replayed.configurations ?? new Configurations([this.base]);
    // A segment of version 1 has no configuration in its header, but its entries may include membership changes.
    if (replayed.configurations === undefined) this.#configurations.append(this.entries);
    const hidden = this.entries.splice(0, Math.max(0, hiddenThrough - this.base.index)).at(-1);
    if (hidden !== undefined)
      this.base = { index: hidden.index, term: hidden.term, configuration: this.#configurations.at(hidden.index) };
    const last = this.entries.at(-1) ?? this.base;
    this.#lastIndex = last.index;
    this.#lastTerm = last.term;
    this.#term = replayed.hardState.term;
    this.#end = { hardState: this.hardState, base: { ...this.base, index: last.index, term: last.term } };
    this.#segments = [...replayed.segments];
    this.#nextFrame = replayed.nextFrame;
    this.#lastChecksum = replayed.lastChecksum;
  }

  get configuration(): Configuration {
    return this.#configurations.latest.configuration;
  }

  async openTail(tail: ReplayedLog['tail'], hasFirstRules: boolean): Promise<void> {
    if (tail === undefined) {
      await this.#beginSegment();
      return;
    }
    this.#file = await this.#folder.open(tail.file);
    this.#seed = seedOf(tail.header.salt);
    this.#size = tail.size;
    // Removes a torn write, or reserved space.
    await this.#file.truncate(tail.size);
    // The last process may have ended before its sync, or because of a failed sync, so these bytes may be in the page cache only.
    // After a failure the kernel may treat the pages as clean, and another sync alone would not write them.
    await this.#file.write(tail.doubtfulFrom, await this.#file.read(tail.doubtfulFrom, tail.size - tail.doubtfulFrom));
    await this.#file.sync();
    await this.#folder.sync();
    await this.#mark.sync(this.#nextFrame - 1, this.#segments[0]?.segment);
    if (hasFirstRules && tail.header.start === undefined) await this.#beginSegment();
  }

  compact(index: number): void {
    this.#compactedIndex = Math.max(this.#compactedIndex, index);
  }

  append(batch: readonly LogRecord[]): Promise<Sync> {
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    let bytes = 0;
    for (const record of batch) bytes += this.#check(record);
    return new Promise((resolve, reject) => {
      this.#waiting.push({ batch, bytes, resolve, reject });
      this.#running ??= this.#drain();
    });
  }

  async close(): Promise<void> {
    this.#failure ??= new LogClosedError('the log is closed');
    await this.#running;
    const file = this.#file;
    this.#file = undefined;
    await file?.close();
    if (!(this.#failure instanceof LogWriteError)) await this.#mark.sync(this.#nextFrame - 1).catch(() => {});
    await this.#mark.close();
  }

  /** Checks that a record continues the log, and returns its approximate size in bytes. */
  #check({ hardState, base, entries }: LogRecord): number {
    if (hardState !== undefined) {
      assert(hardState.term >= this.#term, `hard state of term ${hardState.term} after term ${this.#term}`);
      this.#term = hardState.term;
    }
    if (base !== undefined) {
      this.#lastIndex = base.index;
      this.#lastTerm = base.term;
    }
    const [first] = entries;
    if (first === undefined) return 32;
    let bytes = 32;
    assert(
      first.index >= 1 && first.index <= this.#lastIndex + 1,
      `entry ${first.index} to be written after entry ${this.#lastIndex}`,
    );
    let { index, term } = first;
    assert(
      index <= this.#lastIndex || term >= this.#lastTerm,
      `entry ${index} of term ${term} after one of term ${this.#lastTerm}`,
    );
    assert(term >= 1, `entry ${index} has term ${term}`);
    for (const entry of entries) {
      // Not assert(), which would build its message for every entry.
      if (entry.index !== index || entry.term < term)
        throw new AssertionError(
          `the log expected entry ${index} of term ${term} or later, but got entry ${entry.index} of term ${entry.term}`,
        );
      term = entry.term;
      bytes += 16 + entry.data.byteLength;
      index++;
    }
    this.#lastIndex = index - 1;
    this.#lastTerm = term;
    return bytes;
  }

  async #drain(): Promise<void> {
    // Calls made in the same turn of the event loop share this write too.
    await Promise.resolve();
    while (this.#waiting.length > 0) {
      const taken = this.#take();
      let sync = NOTHING_TO_WRITE;
      try {
        const records = taken
          .flatMap(({ batch }) => batch)
          .filter(({ hardState, base, entries }) => hardState !== undefined || base !== undefined || entries.length > 0);
        if (records.length > 0) sync = await this.#write(records);
      } catch (error) {
        const failure = new LogWriteError(error);
        this.#failure = failure;
        for (const { reject } of [...taken, ...this.#waiting.splice(0)]) reject(failure);
        break;
      }
      for (const { resolve } of taken) resolve(sync);
    }
    this.#running = undefined;
  }

  #take(): Waiting[] {
    let total = 0;
    const end = this.#waiting.findIndex(({ bytes }, at) => (total += bytes) > FRAME_TARGET_BYTES && at > 0);
    const taken = end === -1 ? this.#waiting : this.#waiting.slice(0, end);
    this.#waiting = end === -1 ? [] : this.#waiting.slice(end);
    return taken;
  }

  async #write(records: readonly LogRecord[]): Promise<Sync> {
    const anew = records.findIndex(({ base }) => base !== undefined);
    if (anew < 0) return this.#writeFrame(records);
    if (anew > 0) await this.#writeFrame(records.slice(0, anew));
    const { hardState = this.#end.hardState, base = this.#end.base, entries } = records[anew] as LogRecord;
    // A snapshot replaces the log. The new segment's header records that the log now begins at `base`.
    this.#end = { hardState, base };
    this.#configurations = new Configurations([base]);
    await this.#beginSegment();
    await this.#deleteSegments(this.#segments.length - 1);
    const others = [...(entries.length > 0 ? [{ hardState: undefined, entries }] : []), ...records.slice(anew + 1)];
    return others.length > 0 ? this.#write(others) : NOTHING_TO_WRITE;
  }

  async #writeFrame(records: readonly LogRecord[]): Promise<Sync> {
    let frame = this.#encode(records);
    if (this.#size > HEADER_BYTES && this.#size + frame.bytes.byteLength > this.#segmentBytes) {
      await this.#beginSegment();
      // Keeps the last segment that begins before the needed entries, and all later ones.
      await this.#deleteSegments(this.#segments.findLastIndex(({ baseIndex }) => baseIndex <= this.#compactedIndex));
      // Encode the frame again, because its checksum depends on the new segment's salt.
      frame = this.#encode(records);
    }
    const file = this.#file;
    assert(file !== undefined, 'a log that is open has a file');
    await file.append(frame.bytes);
    const before = this.#clock.now();
    await file.sync();
    const sync = { seconds: (this.#clock.now() - before) / 1_000, bytes: frame.bytes.byteLength };
    this.#onFsync(sync.seconds, sync.bytes);
    this.#size += frame.bytes.byteLength;
    this.#lastChecksum = frame.checksum;
    const number = this.#nextFrame++;
    for (const { hardState = this.#end.hardState, entries } of records) {
      this.#configurations.append(entries);
      const { index, term } = entries.at(-1) ?? this.#end.base;
      this.#end = { hardState, base: { ...this.#end.base, index, term } };
    }
    // Sync the durability mark after a term or vote. Otherwise, if this frame became corrupt, it would look like a torn write,
    // and the vote would be silently lost.
    if (records.some(({ hardState }) => hardState !== undefined)) await this.#mark.sync(number);
    else this.#mark.advance(number);
    return sync;
  }

  #encode(records: readonly LogRecord[]): { bytes: Buffer; checksum: number } {
    this.#frameBytes.reset();
    const checksum = writeFrame(this.#frameBytes, this.#nextFrame, records, this.#seed);
    return { bytes: this.#frameBytes.view(), checksum };
  }

  #start(): SegmentStart {
    const { hardState, base } = this.#end;
    const { latest, lastTwo } = this.#configurations;
    return { hardState, base: { ...base, configuration: latest.configuration }, configurations: lastTwo };
  }

  /** Starts a new segment. Its header and file name are made durable before any frame is written to it. */
  async #beginSegment(): Promise<void> {
    const header = {
      segment: (this.#segments.at(-1)?.segment ?? 0) + 1,
      firstFrame: this.#nextFrame,
      previousChecksum: this.#lastChecksum,
      salt: randomBytes(8),
      start: this.#start(),
    };
    // Sync the durability mark, because replay treats all earlier segments as fully durable.
    await this.#mark.sync(this.#nextFrame - 1, this.#segments[0]?.segment ?? header.segment);
    const file = await this.#folder.create(segmentName(header.segment));
    await this.#file?.close();
    this.#file = file;
    await file.append(encodeSegmentHeader(header));
    await file.sync();
    await this.#folder.sync();
    this.#segments.push({ segment: header.segment, baseIndex: this.#end.base.index });
    this.#seed = seedOf(header.salt);
    this.#size = HEADER_BYTES;
  }

  /** Deletes the oldest `count` segments. None if `count` is not above 0. */
  async #deleteSegments(count: number): Promise<void> {
    if (count <= 0) return;
    const deleted = this.#segments.splice(0, count);
    // First record the oldest needed segment in the mark, so that replay does not report the deleted segments as lost.
    await this.#mark.sync(this.#nextFrame - 1, this.#segments[0]?.segment);
    for (const { segment } of deleted) await this.#folder.remove(segmentName(segment));
  }
}
