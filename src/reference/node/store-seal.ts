// Detects changes of the store's file while the node is stopped. SQLite's pages have no checksums,
// so a changed byte would be served for ever. A stopping node records a checksum, and checks it
// when it starts. Each takes some 0.5 s per gigabyte.

import { createReadStream } from 'node:fs';
import { readFile, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { crc32 } from 'node:zlib';
import { jsonObjectIn } from '../../runtime/attempt.ts';
import { damagedRecord, writeDurably } from './data-folder.ts';

const SEAL = 'store-seal.json';

type Seal =
  | { readonly appliedIndex: number; readonly checksum: number }
  | { readonly problem: string; readonly contradictedAt?: number | undefined };

/** Records the checksum of a closed store. */
export async function sealStore(path: string, appliedIndex: number): Promise<void> {
  const seal: Seal = { appliedIndex, checksum: await checksumOf(path) };
  await writeDurably(dirname(path), SEAL, `${JSON.stringify(seal)}\n`);
}

/**
 * Records that a store must not be used again.
 * @param problem a clause that calls the store 'it', like 'it differed from ...'
 * @param contradictedAt index at which a majority had another database
 */
export async function condemnStore(path: string, problem: string, contradictedAt?: number): Promise<void> {
  const seal: Seal = { problem, contradictedAt };
  await writeDurably(dirname(path), SEAL, `${JSON.stringify(seal)}\n`);
}

/** Call this before a store is opened, because the seal does not hold for new writes. */
export async function breakSeal(path: string): Promise<void> {
  await rm(join(dirname(path), SEAL), { force: true });
}

/**
 * What is wrong with a store that is not open yet. Undefined if nothing is, or if the node was
 * killed and left no seal.
 * @param lastIndex the log's last index. A store ahead of it cannot be rebuilt, so it is kept
 */
export async function problemOfStore(path: string, lastIndex: number): Promise<string | undefined> {
  const seal = await sealOf(path);
  if (seal === undefined) return undefined;
  if ('problem' in seal) return seal.problem;
  if (seal.appliedIndex > lastIndex || (await checksumOf(path)) === seal.checksum) return undefined;
  return `it was changed after the node had closed it at entry ${seal.appliedIndex}`;
}

/** The index at which a majority contradicted a condemned store. 0 if none did. */
export async function contradictionOf(path: string): Promise<number> {
  const seal = await sealOf(path);
  return seal !== undefined && 'problem' in seal ? (seal.contradictedAt ?? 0) : 0;
}

async function sealOf(path: string): Promise<Seal | undefined> {
  const file = join(dirname(path), SEAL);
  const text = await readFile(file, 'utf8').catch(() => undefined);
  if (text === undefined) return undefined;
  const { appliedIndex, checksum, problem, contradictedAt = 0 } = jsonObjectIn(text) ?? {};
  if (typeof problem === 'string' && typeof contradictedAt === 'number') return { problem, contradictedAt };
  if (typeof appliedIndex === 'number' && typeof checksum === 'number') return { appliedIndex, checksum };
  throw damagedRecord(
    file,
    'Delete that file and start the node again. It then uses its database without checking it, as after a crash.',
  );
}

/** Includes the write-ahead log, which stays if a reader closed the database last. */
async function checksumOf(path: string): Promise<number> {
  let checksum = 0;
  for (const part of [path, `${path}-wal`]) {
    try {
      for await (const chunk of createReadStream(part, { highWaterMark: 1 << 20 })) checksum = crc32(chunk as Buffer, checksum);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
    }
  }
  return checksum;
}
