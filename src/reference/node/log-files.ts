// The file operations of the log. A simulated disk can replace the real one.

import { writeSync } from 'node:fs';
import { mkdir, open, readdir, stat, unlink } from 'node:fs/promises';
import type { FileHandle } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { syncFolder } from '../../runtime/sync-folder.ts';

export interface LogFile {
  /** May return fewer bytes at the end of the file. */
  read(offset: number, length: number): Promise<Buffer>;
  /**
   * Writes at the end, not durably yet. The bytes must not change until it resolves. After a crash,
   * zeros may follow the end, unless the file had only one append.
   */
  append(bytes: Uint8Array): Promise<void>;
  /** Overwrites from `offset` on, not durably yet. */
  write(offset: number, bytes: Uint8Array): Promise<void>;
  truncate(size: number): Promise<void>;
  /**
   * Makes the content durable. After a rejection, don't write to the file again, because the next
   * sync may report lost bytes as durable.
   */
  sync(): Promise<void>;
  close(): Promise<void>;
}

export interface LogFolder {
  list(): Promise<readonly { readonly name: string; readonly size: number }[]>;
  open(name: string): Promise<LogFile>;
  /** Rejects if the file exists. */
  create(name: string): Promise<LogFile>;
  remove(name: string): Promise<void>;
  /** Makes created and removed names durable. */
  sync(): Promise<void>;
}

/** Puts something between the log and its files. */
export type AroundLog = (folder: LogFolder) => LogFolder;

/** Opens a folder of the file system. A missing one is made durably. */
export async function openLogFolder(path: string): Promise<LogFolder> {
  const folder = resolve(path);
  const made = await mkdir(folder, { recursive: true });
  if (made !== undefined) await syncNames(made, folder);
  return {
    async list() {
      const names = await readdir(folder);
      return Promise.all(names.map(async (name) => ({ name, size: (await stat(join(folder, name))).size })));
    },
    open: async (name) => fileOf(await open(join(folder, name), 'r+')),
    create: async (name) => fileOf(await open(join(folder, name), 'wx+')),
    remove: (name) => unlink(join(folder, name)),
    sync: () => syncFolder(folder),
  };
}

/**
 * Makes the names of new folders durable, from `first` down to `last`. Each is an entry of its
 * parent.
 */
export async function syncNames(first: string, last: string): Promise<void> {
  for (let at = last; at.length >= first.length; at = dirname(at)) await syncFolder(dirname(at));
}

/** Copying this much into the page cache takes less time than waking another thread for it. */
const SMALL_WRITE_BYTES = 64 << 10;

/**
 * Small appends go into space that was filled with zeros before. Their syncs are faster, because
 * the size of the file stays the same. Large appends would gain less than the zeros cost.
 */
const RESERVE_BYTES = 64 << 10;
const SMALL_APPEND_BYTES = RESERVE_BYTES / 16;
const ZERO_PAGE = new Uint8Array(4 << 10);

/**
 * Fills the reserve after `start` with zeros, and returns its end. Each page gets its own write. Linux would cache one large write
 * as one large folio, and charge the process for the whole folio at every sync of a small append.
 */
function reserve(descriptor: number, start: number): number {
  let end = start;
  while (end < start + RESERVE_BYTES)
    end += writeSync(descriptor, ZERO_PAGE, 0, ZERO_PAGE.length - (end % ZERO_PAGE.length), end);
  return end;
}

async function fileOf(handle: FileHandle): Promise<LogFile> {
  let end = (await handle.stat()).size;
  let reservedEnd = 0;
  const write = async (offset: number, bytes: Uint8Array) => {
    for (let written = 0; written < bytes.byteLength;) {
      const rest = [bytes, written, bytes.byteLength - written, offset + written] as const;
      written +=
        bytes.byteLength <= SMALL_WRITE_BYTES ? writeSync(handle.fd, ...rest) : (await handle.write(...rest)).bytesWritten;
      end = Math.max(end, offset + written);
    }
  };
  return {
    async read(offset, length) {
      const buffer = Buffer.allocUnsafeSlow(length);
      let filled = 0;
      while (filled < length) {
        const { bytesRead } = await handle.read(buffer, filled, length - filled, offset + filled);
        if (bytesRead === 0) break;
        filled += bytesRead;
      }
      return buffer.subarray(0, filled);
    },
    async append(bytes) {
      if (bytes.length <= SMALL_APPEND_BYTES && end >= RESERVE_BYTES && end + bytes.length > reservedEnd)
        reservedEnd = reserve(handle.fd, end);
      await write(end, bytes);
    },
    write,
    async truncate(size) {
      await handle.truncate(size);
      end = reservedEnd = size;
    },
    // Syncs the size too. File timestamps don't matter.
    sync: () => handle.datasync(),
    async close() {
      // The zeros do no harm if they stay.
      if (reservedEnd > end) await handle.truncate(end).catch(() => {});
      await handle.close();
    },
  };
}
