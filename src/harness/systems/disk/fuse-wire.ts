// Numbers and layouts of the FUSE protocol 7.31, as in <linux/fuse.h>, for little-endian machines.

import { type BigIntStats, constants, type StatsFs, writeSync } from 'node:fs';

export const OPCODE = {
  lookup: 1,
  forget: 2,
  getattr: 3,
  setattr: 4,
  readlink: 5,
  symlink: 6,
  mknod: 8,
  mkdir: 9,
  unlink: 10,
  rmdir: 11,
  rename: 12,
  link: 13,
  open: 14,
  read: 15,
  write: 16,
  statfs: 17,
  release: 18,
  fsync: 20,
  flush: 25,
  init: 26,
  opendir: 27,
  readdir: 28,
  releasedir: 29,
  fsyncdir: 30,
  create: 35,
  batchForget: 42,
  fallocate: 43,
  rename2: 45,
} as const;

/** Flags that mark the valid fields of a `setattr` request. */
export const SET = { mode: 1, uid: 2, gid: 4, size: 8, atime: 16, mtime: 32 } as const;
export const FALLOCATE = { keepSize: 1, punchHole: 2, zeroRange: 16 } as const;
export const RENAME = { noReplace: 1, exchange: 2 } as const;
/** Marks a write that the kernel makes for a mapped page. */
export const WRITE_FROM_CACHE = 1;

/** Offsets in the header of a request. */
export const REQUEST = { opcode: 4, unique: 8, inode: 16, uid: 24, gid: 28, pid: 32, body: 40 } as const;
export const LARGEST_WRITE_BYTES = 2 ** 20;
export const REPLY_HEADER_BYTES = 16;

const INIT_FLAGS = { asyncRead: 1, bigWrites: 1 << 5, maxPages: 1 << 22 } as const;
const KEEP_CACHE = 2;
/**
 * How long the kernel may cache names and attributes. The time can be long: every change passes through the kernel, so its cache
 * never becomes stale.
 */
const CACHE_SECONDS = 86_400;
const BILLION = 1_000_000_000n;

export function readUint64(buffer: Buffer, at: number): number {
  return buffer.readUInt32LE(at) + buffer.readUInt32LE(at + 4) * 2 ** 32;
}

/** Builds FUSE replies. One buffer is reused for all of them. */
export class Reply {
  readonly #buffer: Buffer;
  #length = REPLY_HEADER_BYTES;

  constructor(largestBodyBytes: number) {
    this.#buffer = Buffer.alloc(REPLY_HEADER_BYTES + largestBodyBytes);
  }

  get bodyBytes(): number {
    return this.#length - REPLY_HEADER_BYTES;
  }

  /** Sends the body that was added, or only the error if `errno` is not 0. */
  send(device: number, unique: bigint, errno = 0): void {
    const length = errno === 0 ? this.#length : REPLY_HEADER_BYTES;
    this.#length = REPLY_HEADER_BYTES;
    this.#buffer.writeUInt32LE(length, 0);
    this.#buffer.writeInt32LE(-errno, 4);
    this.#buffer.writeBigUInt64LE(unique, 8);
    try {
      writeSync(device, this.#buffer, 0, length);
    } catch (error) {
      // ENOENT means that the kernel no longer waits for this reply.
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
    }
  }

  /** Adds data to the reply. `fill` returns the number of bytes that it wrote. */
  data(mostBytes: number, fill: (into: Buffer) => number): void {
    this.#length += fill(this.#buffer.subarray(this.#length, this.#length + mostBytes));
  }

  init(offeredFlags: number, readAheadBytes: number): void {
    const flags = offeredFlags & (INIT_FLAGS.asyncRead | INIT_FLAGS.bigWrites | INIT_FLAGS.maxPages);
    // The fields of `fuse_init_out`. The 0 keeps the kernel's limits for background requests. The 1 is the time granularity in
    // ns.
    this.#uint32(7, 31, readAheadBytes, flags, 0, LARGEST_WRITE_BYTES, 1, LARGEST_WRITE_BYTES / 4096);
    this.#zeros(32);
  }

  entry(id: number, type: number, stats: BigIntStats): void {
    this.#uint64(id, 0, CACHE_SECONDS, CACHE_SECONDS, 0);
    this.#attributes(type, stats);
  }

  /** Lets the kernel remember that a name does not exist. */
  noEntry(): void {
    this.#uint64(0, 0, CACHE_SECONDS);
    this.#zeros(104);
  }

  attributes(type: number, stats: BigIntStats): void {
    this.#uint64(CACHE_SECONDS, 0);
    this.#attributes(type, stats);
  }

  opened(handle: number, isFile: boolean): void {
    this.#uint64(handle);
    this.#uint32(isFile ? KEEP_CACHE : 0, 0);
  }

  written(bytes: number): void {
    this.#length = this.#buffer.writeUInt32LE(0, this.#buffer.writeUInt32LE(bytes, this.#length));
  }

  /** Adds a directory entry to the reply. Returns false, and adds nothing, if the body would become larger than `mostBytes`. */
  folderEntry(name: string, number: bigint, type: number, next: number, mostBytes: number): boolean {
    const paddedBytes = Math.ceil(name.length / 8) * 8;
    if (this.bodyBytes + 24 + paddedBytes > mostBytes) return false;
    this.#uint64(number, next);
    this.#uint32(name.length, type >> 12);
    this.#length += this.#buffer.write(name, this.#length, 'latin1');
    this.#zeros(paddedBytes - name.length);
    return true;
  }

  fileSystem({ blocks, bfree, bavail, files, ffree, bsize }: StatsFs, full: boolean, longestNameBytes: number): void {
    this.#uint64(blocks, full ? 0 : bfree, full ? 0 : bavail, files, ffree);
    this.#uint32(bsize, longestNameBytes, bsize);
    this.#zeros(28);
  }

  #attributes(type: number, stats: BigIntStats): void {
    const times = [stats.atimeNs, stats.mtimeNs, stats.ctimeNs];
    const fractions = times.map((time) => ((time % BILLION) + BILLION) % BILLION);
    this.#uint64(stats.ino, stats.size, stats.blocks, ...times.map((time, at) => (time - (fractions[at] as bigint)) / BILLION));
    this.#uint32(...fractions, type | (Number(stats.mode) & ~constants.S_IFMT), stats.nlink, stats.uid, stats.gid, 0, 4096, 0);
  }

  #uint32(...values: (number | bigint)[]): void {
    for (const value of values) this.#length = this.#buffer.writeUInt32LE(Number(value), this.#length);
  }

  #uint64(...values: (number | bigint)[]): void {
    for (const value of values) this.#length = this.#buffer.writeBigUInt64LE(BigInt.asUintN(64, BigInt(value)), this.#length);
  }

  #zeros(count: number): void {
    this.#buffer.fill(0, this.#length, (this.#length += count));
  }
}
