// A database's position in the log. Nodes that applied the same entries have the same checksum at
// an index. Both values are stored in the database, so copies have them too.

import { crc32 } from 'node:zlib';

/** The last entry that a database has applied. All zero if there is none. */
export interface Applied {
  readonly index: number;
  readonly term: number;
  /** CRC-32 over index, term and data of every entry from the first one on. */
  readonly checksum: number;
}

export const NOTHING_APPLIED: Applied = { index: 0, term: 0, checksum: 0 };

const header = new Uint8Array(16);
const fields = new DataView(header.buffer);

export function checksumWith(checksum: number, index: number, term: number, data: Uint8Array): number {
  fields.setBigUint64(0, BigInt(index), true);
  fields.setBigUint64(8, BigInt(term), true);
  return crc32(data, crc32(header, checksum));
}
