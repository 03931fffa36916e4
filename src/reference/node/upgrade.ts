// Opens the data folders of earlier releases, and refuses those of newer ones.
//
// The first release applied commands under other rules than the second, but both wrote them alike.
// So the folder must tell which release ran last:
// - The first. That is recorded before anything else changes. From then on the commands in its
//   segments are read with the version of the first rules, and new ones go into new segments.
// - The second, perhaps after the first. It has applied the whole log again under its own rules, and
//   later commands depend on the result. So its rules stay.

import { existsSync } from 'node:fs';
import { open, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { appliedWith, NOTHING_APPLIED } from '../store/applied.ts';
import { isUnusableFile } from '../store/connection.ts';
import { FORMAT, headOfStore, isKnownFormat, migrateStore, type StoreHead } from '../store/format.ts';
import { DataFolderError, hasRecordOfFirstRules, recordFirstRules } from './data-folder.ts';
import { HEADER_BYTES, headerBytesOf, newerVersionOf } from './log-format.ts';
import { MARK_FILE } from './log-mark.ts';
import { segmentOf } from './log-replay.ts';
import type { RaftLog } from './log.ts';

/**
 * Call this before log and store are opened. Resolves to whether the log began under the first
 * rules. Rejects with DataFolderError for an unknown format, and has then changed nothing.
 */
export async function beginUpgrade(folder: string, storePath: string): Promise<boolean> {
  const head = headUnlessDamaged(storePath);
  if (head !== undefined && !isKnownFormat(head.format))
    throw unknownFormat(`${storePath} has ${head.format === undefined ? 'no format' : `format ${JSON.stringify(head.format)}`}`);
  const logFolder = join(folder, 'log');
  const hasVersion1 = await checkSegments(logFolder);
  if (await hasRecordOfFirstRules(folder)) return true;
  // The first release never wrote a mark. The second replaced its store at the start. The format
  // does not tell, because `openStore` may have upgraded it.
  const hasMark = existsSync(join(logFolder, MARK_FILE));
  const isOfFirst = head === undefined ? !hasMark : !head.knowsLaterRules && (head.format === 1 || !hasMark);
  const ranFirstLast = hasVersion1 && isOfFirst;
  if (ranFirstLast) await recordFirstRules(folder);
  return ranFirstLast;
}

/**
 * Brings a store of an earlier format to the current one. If the store is ahead of the log, leaves
 * it alone and returns its applied index. Throws StoreFailedError or DataFolderError.
 */
export function upgradeStore(path: string, { base, entries }: Pick<RaftLog, 'base' | 'entries'>): number | undefined {
  const head = headOfStore(path);
  if (head === undefined || head.format === FORMAT) return undefined;
  // No program that wrote an earlier format shortened its log.
  if (base.index > 0)
    throw new DataFolderError(
      'other-format',
      `${path} has format ${String(head.format)}, so it is older than the log, which begins after entry ${base.index}: restore the store and the log from the same backup`,
    );
  if (Number(head.appliedIndex) > entries.length) return Number(head.appliedIndex);
  // One at a time, because a batch is copied.
  migrateStore(path, (index) => entries.slice(0, index).reduce((before, entry) => appliedWith(before, [entry]), NOTHING_APPLIED));
  return undefined;
}

function headUnlessDamaged(path: string): StoreHead | undefined {
  try {
    return headOfStore(path);
  } catch (error) {
    if (isUnusableFile(error)) return undefined;
    throw error;
  }
}

/** Resolves to whether a segment has version 1. Rejects if one is of a newer program. */
async function checkSegments(folder: string): Promise<boolean> {
  let hasVersion1 = false;
  for (const name of existsSync(folder) ? await readdir(folder) : []) {
    if (segmentOf(name) === undefined) continue;
    const beginning = await beginningOf(join(folder, name));
    const version = newerVersionOf(beginning);
    if (version !== undefined) throw unknownFormat(`${join(folder, name)} has version ${version}`);
    hasVersion1 ||= headerBytesOf(beginning) < HEADER_BYTES;
  }
  return hasVersion1;
}

async function beginningOf(path: string): Promise<Buffer> {
  const file = await open(path, 'r');
  try {
    const { buffer, bytesRead } = await file.read(Buffer.alloc(HEADER_BYTES), 0, HEADER_BYTES, 0);
    return buffer.subarray(0, bytesRead);
  } finally {
    await file.close();
  }
}

const unknownFormat = (found: string) =>
  new DataFolderError(
    'other-format',
    `${found}, which this program does not know: start the version of windtunnel that wrote it. Nothing was changed`,
  );
