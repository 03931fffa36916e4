// The on-disk format of the log. A segment has a header and frames. A frame holds what one fsync
// made durable.
//
// - header: magic, version, number of the segment, number of its first frame, checksum of the frame
//   before it, salt, hard state and end of the log when the segment began, checksum
// - frame: checksum, length of the payload, number of the frame, payload
//
// The header says where the log stood, so the oldest segments can be deleted. Logs of version 1
// lack this and have all segments.
//
// A frame is written only after the fsync of the one before. So a broken frame followed by an
// intact one is damage, while a broken frame at the end may be a write that a crash cut short.
// Frames are numbered through all segments, so none can be missing or repeated. Each segment has a
// random salt, which is part of every checksum and keeps bytes inside an entry from looking like a
// frame.

import { crc32 } from 'node:zlib';
import { assert, known } from '../../runtime/assert.ts';
import { type DatedConfiguration, decodeConfiguration, encodeConfiguration } from '../raft/configuration.ts';
import type { Base, Entry, EntryKind, HardState } from '../raft/protocol.ts';
import { ByteReader, BytesError, ByteWriter } from '../store/bytes.ts';

/** Maximum size of a segment's header. It has room for two cluster configurations of some twenty nodes. */
export const HEADER_BYTES = 1_024;
const VERSION_1_BYTES = 40;
export const FRAME_HEADER_BYTES = 16;
const MAGIC = 0x4c525457; // 'WTRL', little-endian
const VERSION = 3;
/** A larger version number in a header is taken for garbage from a torn write, not for a newer format. */
const LARGEST_VERSION = 255;
/** On disk, a kind is its position in this list. */
const KINDS: readonly EntryKind[] = ['command', 'noop', 'configuration'];
/** Size of the header's fixed part, which precedes the hard state. Its last four bytes hold the length of the rest. */
const FIXED_BYTES = 40;

export interface SegmentHeader {
  readonly segment: number;
  readonly firstFrame: number;
  /** Checksum of the last frame before this segment. 0 if there is none. */
  readonly previousChecksum: number;
  readonly salt: Uint8Array;
  /** State of the log when the segment began. Undefined in version 1. */
  readonly start: SegmentStart | undefined;
}

export interface SegmentStart {
  readonly hardState: HardState;
  /**
   * The log's last entry before this segment. When the older segments are deleted, this entry becomes the log's base: the entry
   * just before the first one that is kept.
   */
  readonly base: Base;
  /** The last two configurations in the log, because the latest may be rolled back. */
  readonly configurations: readonly DatedConfiguration[];
}

export interface FrameHeader {
  readonly checksum: number;
  readonly length: number;
  readonly frame: number;
}

/** The data that the Raft core asks to persist in one step; see raft/protocol.ts. */
export interface LogRecord {
  readonly hardState: HardState | undefined;
  readonly base?: Base;
  readonly entries: readonly Entry[];
}

export function encodeSegmentHeader(header: SegmentHeader & { readonly start: SegmentStart }): Buffer {
  const { segment, firstFrame, previousChecksum, salt } = header;
  const start = encodeStart(header.start);
  assert(
    FIXED_BYTES + start.byteLength + 4 <= HEADER_BYTES,
    `the names of the voters take ${start.byteLength} bytes, more than a segment has room for: choose shorter ones`,
  );
  const bytes = Buffer.alloc(HEADER_BYTES);
  bytes.writeUInt32LE(MAGIC, 0);
  bytes.writeUInt32LE(VERSION, 4);
  bytes.writeBigUInt64LE(BigInt(segment), 8);
  bytes.writeBigUInt64LE(BigInt(firstFrame), 16);
  bytes.writeUInt32LE(previousChecksum, 24);
  bytes.set(salt, 28);
  bytes.writeUInt32LE(start.byteLength, 36);
  bytes.set(start, FIXED_BYTES);
  bytes.writeUInt32LE(crc32(bytes.subarray(0, HEADER_BYTES - 4)), HEADER_BYTES - 4);
  return bytes;
}

/** Size of the header that begins with these bytes. */
export function headerBytesOf(bytes: Buffer): number {
  const isVersion1 = bytes.byteLength >= 8 && bytes.readUInt32LE(0) === MAGIC && bytes.readUInt32LE(4) === 1;
  return isVersion1 ? VERSION_1_BYTES : HEADER_BYTES;
}

/**
 * Returns the version of a segment that begins with these bytes, if a newer program wrote it. A newer header may have any layout,
 * so it cannot be verified. But if the checksum fits once the version number is replaced by a known one, the number is merely
 * corrupt, and the result is undefined.
 */
export function newerVersionOf(bytes: Buffer): number | undefined {
  if (bytes.byteLength < 8 || bytes.readUInt32LE(0) !== MAGIC) return undefined;
  const version = bytes.readUInt32LE(4);
  if (version <= VERSION || version > LARGEST_VERSION) return undefined;
  const repaired = Buffer.from(bytes);
  for (let ours = 1; ours <= VERSION; ours++) {
    repaired.writeUInt32LE(ours, 4);
    if (typeof decodeSegmentHeader(repaired) !== 'string') return undefined;
  }
  return version;
}

/** Returns the header, or what is wrong with it. */
export function decodeSegmentHeader(bytes: Buffer): SegmentHeader | string {
  const size = headerBytesOf(bytes);
  if (bytes.byteLength < size) return 'the header of the segment is cut short';
  if (bytes.readUInt32LE(size - 4) !== crc32(bytes.subarray(0, size - 4)))
    return 'the checksum of the header of the segment is wrong';
  if (bytes.readUInt32LE(0) !== MAGIC) return 'this is not a segment of a log';
  const version = bytes.readUInt32LE(4);
  if (version > VERSION) return `the segment has version ${version}; this program reads versions up to ${VERSION}`;
  return {
    segment: Number(bytes.readBigUInt64LE(8)),
    firstFrame: Number(bytes.readBigUInt64LE(16)),
    previousChecksum: bytes.readUInt32LE(24),
    salt: new Uint8Array(bytes.subarray(28, 36)),
    start:
      version === 1
        ? undefined
        : decodeStart(bytes.subarray(FIXED_BYTES, FIXED_BYTES + bytes.readUInt32LE(FIXED_BYTES - 4)), version),
  };
}

function encodeStart({ hardState, base, configurations }: SegmentStart): Uint8Array {
  const writer = new ByteWriter(256);
  writeHardState(writer, hardState);
  writer.varint(base.index);
  writer.varint(base.term);
  writer.varint(configurations.length);
  for (const { index, configuration } of configurations) {
    writer.varint(index);
    writer.blob(encodeConfiguration(configuration));
  }
  return writer.finish();
}

function decodeStart(bytes: Uint8Array, version: number): SegmentStart {
  const reader = new ByteReader(bytes);
  const hardState = readHardState(reader) ?? { term: 0, votedFor: undefined };
  const [index, term] = [reader.varint(), reader.varint()];
  if (version === 2) {
    const configuration = { voters: Array.from({ length: reader.count() }, () => reader.text()) };
    return { hardState, base: { index, term, configuration }, configurations: [{ index, configuration }] };
  }
  const configurations = Array.from({ length: reader.count() }, () => ({
    index: reader.varint(),
    configuration: decodeConfiguration(reader.blob()) ?? { voters: [] },
  }));
  const { configuration } = known(configurations.at(-1), 'a segment that begins well says who belongs to the cluster');
  return { hardState, base: { index, term, configuration }, configurations };
}

/** Initial value of a segment's checksums. */
export const seedOf = (salt: Uint8Array) => crc32(salt);

/**
 * Writes a frame into an empty writer and returns its checksum. Leaves out the bases of the
 * records.
 */
export function writeFrame(writer: ByteWriter, frame: number, records: readonly LogRecord[], seed: number): number {
  writer.uint32(0);
  writer.uint32(0);
  writer.uint64(frame);
  writer.varint(records.length);
  for (const record of records) writeRecord(writer, record);
  writer.setUint32(4, writer.length - FRAME_HEADER_BYTES);
  const checksum = crc32(writer.view().subarray(4), seed);
  writer.setUint32(0, checksum);
  return checksum;
}

/** `bytes` holds at least FRAME_HEADER_BYTES from `offset` on. */
export function decodeFrameHeader(bytes: Buffer, offset = 0): FrameHeader {
  return {
    checksum: bytes.readUInt32LE(offset),
    length: bytes.readUInt32LE(offset + 4),
    frame: bytes.readUInt32LE(offset + 8) + bytes.readUInt32LE(offset + 12) * 2 ** 32,
  };
}

export function isIntact(frame: Buffer, seed: number): boolean {
  return frame.readUInt32LE(0) === crc32(frame.subarray(4), seed);
}

function writeHardState(writer: ByteWriter, hardState: HardState | undefined): void {
  writer.byte(hardState === undefined ? 0 : hardState.votedFor === undefined ? 1 : 2);
  if (hardState === undefined) return;
  writer.varint(hardState.term);
  if (hardState.votedFor !== undefined) writer.text(hardState.votedFor);
}

function readHardState(reader: ByteReader): HardState | undefined {
  const kind = reader.byte();
  return kind === 0 ? undefined : { term: reader.varint(), votedFor: kind === 2 ? reader.text() : undefined };
}

function writeRecord(writer: ByteWriter, { hardState, entries }: LogRecord): void {
  writeHardState(writer, hardState);
  writer.varint(entries.length);
  const [first] = entries;
  if (first === undefined) return;
  writer.varint(first.index);
  for (const { term, kind, data } of entries) {
    writer.varint(term);
    writer.byte(KINDS.indexOf(kind));
    writer.blob(data);
  }
}

/** The data of the entries are views of the payload. Throws BytesError. */
export function readRecords(reader: ByteReader): LogRecord[] {
  const records = Array.from({ length: reader.count() }, () => readRecord(reader));
  reader.end();
  return records;
}

function readRecord(reader: ByteReader): LogRecord {
  const hardState = readHardState(reader);
  const count = reader.count();
  if (count === 0) return { hardState, entries: [] };
  const firstIndex = reader.varint();
  const entries = Array.from({ length: count }, (_, at) => ({
    index: firstIndex + at,
    term: reader.varint(),
    kind: kindOf(reader.byte()),
    data: reader.blob(),
  }));
  return { hardState, entries };
}

function kindOf(byte: number): EntryKind {
  const kind = KINDS[byte];
  if (kind === undefined) throw new BytesError(`a log entry has the unknown kind ${byte}`);
  return kind;
}
