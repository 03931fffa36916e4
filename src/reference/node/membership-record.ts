// Records in a node's data folder whether the cluster was being founded, and whether the node has lost an earlier disk. A loss is
// recorded permanently, so that messages sent before the loss are not mistaken for later ones.

import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { jsonObjectIn } from '../../runtime/attempt.ts';
import type { Recovery } from '../raft/protocol.ts';
import type { Stage } from '../rpc/peer-wire.ts';
import { damagedRecord, writeDurably } from './data-folder.ts';

const READY_FILE = 'ready.json';
const RECOVERY_FILE = 'recovery.json';

export interface MembershipRecord {
  /** The node's progress in founding the cluster, at the time when the record was opened; see founding.ts. */
  readonly stage: Stage;
  /** Undefined if the node never lost its disk. */
  readonly recovery: Recovery | undefined;
  /** Records durably that the node is ready to found the cluster. */
  recordReady(): Promise<void>;
  /**
   * Records durably that the node's previous disk was lost.
   * @param incarnation higher than at any earlier loss
   */
  beginRecovery(incarnation: number): Promise<void>;
  /** Records durably that the recovery is over. */
  finishRecovery(): Promise<void>;
}

/** Small files of a data folder. */
export interface RecordFiles {
  /** The folder, for messages. */
  readonly path: string;
  /** Undefined if the file is missing. */
  read(name: string): Promise<string | undefined>;
  /** Replaces the whole file or nothing, even if the power fails. Durable when it resolves. */
  write(name: string, text: string): Promise<void>;
}

export const recordFilesOf = (folder: string): RecordFiles => ({
  path: folder,
  read: (name) => read(join(folder, name)),
  write: (name, text) => writeDurably(folder, name, text),
});

/**
 * Rejects with DataFolderError if the record cannot be understood.
 * @param hasTerm whether the log has stored a term, which is the case once the node has taken part in consensus
 */
export async function openMembershipRecord(files: RecordFiles, hasTerm: boolean): Promise<MembershipRecord> {
  let recovery = parseRecovery(join(files.path, RECOVERY_FILE), await files.read(RECOVERY_FILE));
  const isReady = (await files.read(READY_FILE)) !== undefined;
  const write = async (record: Recovery) => {
    await files.write(RECOVERY_FILE, `${JSON.stringify(record)}\n`);
    recovery = record;
  };
  return {
    stage: hasTerm || recovery !== undefined ? 'member' : isReady ? 'ready' : 'new',
    get recovery() {
      return recovery;
    },
    recordReady: () => files.write(READY_FILE, '{}\n'),
    beginRecovery: (incarnation) => write({ incarnation, over: false }),
    async finishRecovery() {
      if (recovery !== undefined) await write({ ...recovery, over: true });
    },
  };
}

function read(file: string): Promise<string | undefined> {
  return readFile(file, 'utf8').catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return undefined;
    throw error;
  });
}

function parseRecovery(file: string, text: string | undefined): Recovery | undefined {
  if (text === undefined) return undefined;
  const { incarnation, over } = jsonObjectIn(text) ?? {};
  // Refuse a damaged record instead of guessing, or a node that is still recovering might vote.
  if (!Number.isSafeInteger(incarnation) || typeof over !== 'boolean')
    throw damagedRecord(
      file,
      "Delete the node's whole folder while the other nodes run. The node then fetches everything from them.",
    );
  return { incarnation: incarnation as number, over };
}
