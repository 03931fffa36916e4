// Corrupts files in a folder, only at offsets that hold data. Logs are often preallocated with zeros, and corrupting those zeros
// would have no effect.

import { constants, type FileHandle, open, readdir } from 'node:fs/promises';
import { basename, join, matchesGlob } from 'node:path';
import { plural } from '../../../runtime/numbers.ts';
import type { Random } from '../../../runtime/random.ts';

export interface Damage {
  /** Pattern that selects files by path. A pattern without '/' selects them by file name. */
  readonly files: string;
  readonly count: number;
  readonly damage: 'flip' | 'cut';
  readonly bytes: number;
}

const BLOCK_BYTES = 4_096;
const READ_BYTES = 256 * BLOCK_BYTES;
const ZEROS = Buffer.alloc(BLOCK_BYTES);
/** Maximum number of offsets that are listed in the description of a corrupted file. */
const MAX_OFFSETS = 5;

/**
 * Damages files in `folder`. Symbolic links are not followed, so nothing outside it changes. In the result, `done` has a sentence
 * for each damaged file, and `all` has the paths of all files.
 */
export async function damageFiles(
  folder: string,
  wanted: Damage,
  random: Random,
): Promise<{ readonly done: string[]; readonly all: string[] }> {
  const all = (await filesIn(folder)).toSorted();
  const matching = all.filter((path) => matchesGlob(wanted.files.includes('/') ? path : basename(path), wanted.files));
  const done: string[] = [];
  for (const path of random.shuffle(matching)) {
    if (done.length === wanted.count) break;
    await using file = await open(join(folder, path), constants.O_RDWR | constants.O_NOFOLLOW);
    // Skips hard-linked files, because another link may be outside the folder.
    if ((await file.stat()).nlink > 1) continue;
    const blocks = await blocksWithData(file);
    if (blocks.length === 0) continue;
    const what =
      wanted.damage === 'flip' ? await flip(file, blocks, wanted.bytes, random) : await cut(file, blocks, wanted.bytes);
    // Sync the file, so that a later simulated power failure does not undo the corruption.
    await file.sync();
    done.push(`${path} ${what}`);
  }
  return { done, all };
}

async function filesIn(folder: string, below = ''): Promise<string[]> {
  const found: string[][] = [];
  for (const entry of await readdir(join(folder, below), { withFileTypes: true })) {
    const path = join(below, entry.name);
    if (entry.isDirectory()) found.push(await filesIn(folder, path));
    else if (entry.isFile()) found.push([path]);
  }
  return found.flat();
}

/** Offsets of the blocks that are not all zero. */
async function blocksWithData(file: FileHandle): Promise<number[]> {
  const buffer = Buffer.alloc(READ_BYTES);
  const blocks: number[] = [];
  for (let position = 0; ;) {
    const { bytesRead } = await file.read(buffer, 0, READ_BYTES, position);
    if (bytesRead === 0) return blocks;
    for (let at = 0; at < bytesRead; at += BLOCK_BYTES) {
      const block = buffer.subarray(at, Math.min(bytesRead, at + BLOCK_BYTES));
      if (!block.equals(ZEROS.subarray(0, block.length))) blocks.push(position + at);
    }
    position += bytesRead;
  }
}

async function blockAt(file: FileHandle, position: number): Promise<Buffer> {
  const { buffer, bytesRead } = await file.read(Buffer.alloc(BLOCK_BYTES), 0, BLOCK_BYTES, position);
  return buffer.subarray(0, bytesRead);
}

/**
 * Flips one bit in each of up to `bytes` non-zero bytes. No byte is chosen twice, because a second flip could restore the byte.
 */
async function flip(file: FileHandle, blocks: readonly number[], bytes: number, random: Random): Promise<string> {
  const offsets: number[] = [];
  const chosen = random.shuffle(blocks).slice(0, bytes);
  for (const [number, position] of chosen.entries()) {
    const block = await blockAt(file, position);
    const share = Math.ceil((bytes - offsets.length) / (chosen.length - number));
    const places = random.shuffle([...block.keys()].filter((at) => block[at] !== 0)).slice(0, share);
    for (const at of places) block.writeUInt8(block.readUInt8(at) ^ (1 << random.integer(0, 7)), at);
    await file.write(block, 0, block.length, position);
    offsets.push(...places.map((at) => position + at));
  }
  const shown = offsets.toSorted((a, b) => a - b).slice(0, MAX_OFFSETS);
  return `has ${plural(offsets.length, 'flipped bit')}, at byte ${shown.join(', ')}${offsets.length > MAX_OFFSETS ? ', ...' : ''}`;
}

async function cut(file: FileHandle, blocks: readonly number[], bytes: number): Promise<string> {
  const last = blocks.at(-1) ?? 0;
  const end = last + (await blockAt(file, last)).findLastIndex((byte) => byte !== 0) + 1;
  const length = Math.max(0, end - bytes);
  await file.truncate(length);
  return `lost the last ${plural(end - length, 'byte')} of its data, and ends after ${plural(length, 'byte')}`;
}
