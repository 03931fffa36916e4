// Deprecated parts of a node's API, kept for programs that were written against the first release.

import type { Clock } from '../../runtime/clock.ts';
import { DataFolderError } from './data-folder.ts';
import { type MembershipRecord, openMembershipRecord } from './membership-record.ts';
import { DamagedDataError, type NodeData } from './node-data.ts';

/** @deprecated Catch DamagedDataError. Every such error is also an `instanceof LostLogError`. */
export class LostLogError extends Error {
  override readonly name = 'LostLogError';

  static override [Symbol.hasInstance](value: unknown): boolean {
    return (this === LostLogError && value instanceof DamagedDataError) || super[Symbol.hasInstance](value);
  }
}

/**
 * Records that the node lost its disk, without asking its peers. Returns the new record.
 * @throws DataFolderError if the node has a log and is not recovering
 */
export async function declareLostDisk({ log, record, recordFiles }: NodeData, clock: Clock): Promise<MembershipRecord> {
  if (record.recovery?.over === false) return record;
  if (log.hardState.term > 0)
    throw new DataFolderError(
      'not-lost',
      `${recordFiles.path} has a log, so the node did not lose its disk: start it without --recovering`,
    );
  await record.beginRecovery(Math.floor(clock.wallTime()));
  return openMembershipRecord(recordFiles, false);
}
