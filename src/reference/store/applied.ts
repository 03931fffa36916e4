// A database's position in the log. Nodes that applied the same entries have the same checksum at
// an index. Both values are stored in the database, so copies have them too.

import { crc32 } from 'node:zlib';
import { ByteWriter } from './bytes.ts';

/** The last entry that a database has applied. All zero if there is none. */
export interface Applied {
  readonly index: number;
  readonly term: number;
  /** CRC-32 over index, term and data of every entry from the first one on. */
  readonly checksum: number;
}

export const NOTHING_APPLIED: Applied = { index: 0, term: 0, checksum: 0 };

/** A committed entry of the log. Empty data is a noop, which only advances the applied index. */
export interface AppliedEntry {
  readonly index: number;
  /** Term of the leader that made the entry. Default 0, for a store without consensus. */
  readonly term?: number;
  readonly data: Uint8Array;
  /** Whether anybody waits for the outcome. If not, it is an empty success. Default true. */
  readonly awaited?: boolean;
}

/** One call of `crc32` for a whole batch is several times as fast as one for each entry. */
const batch = new ByteWriter(4_096);

/** Returns the position after these further entries. */
export function appliedWith(before: Applied, entries: readonly AppliedEntry[]): Applied {
  batch.reset();
  for (const { index, term = 0, data } of entries) {
    batch.uint64(index);
    batch.uint64(term);
    batch.bytes(data);
  }
  const { index, term = 0 } = entries.at(-1) ?? before;
  return { index, term, checksum: crc32(batch.view(), before.checksum) };
}
