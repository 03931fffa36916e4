// Opens the log and the database in a node's data folder, and checks that they fit together.

import { existsSync } from 'node:fs';
import { rename, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { ExpectedError } from '../../runtime/exit-code.ts';
import type { Clock } from '../../runtime/clock.ts';
import { errorMessage } from '../../runtime/error-message.ts';
import { membersOf } from '../raft/configuration.ts';
import type { NodeId } from '../raft/protocol.ts';
import { isUnusableFile } from '../store/connection.ts';
import { openStore, type Store } from '../store/store.ts';
import { type Canary, forgetfulFolder } from './canary.ts';
import { DataFolderError } from './data-folder.ts';
import { type AroundLog, openLogFolder } from './log-files.ts';
import { LogDamagedError } from './log-replay.ts';
import { openLog, type RaftLog } from './log.ts';
import { openMembershipRecord, recordFilesOf } from './membership-record.ts';
import type { NodeMetrics } from './node-metrics.ts';
import { DamagedStoreError, type ReplicaOptions, type Said } from './replica.ts';
import type { SnapshotFiles } from './snapshot-files.ts';
import { breakSeal, condemnStore, contradictionOf, problemOfStore, sealStore } from './store-seal.ts';
import { beginUpgrade, upgradeStore } from './upgrade.ts';

const STORE = 'store.db';
/** File name for an unusable database. The file is kept until another node has sent a replacement, which may never happen. */
const DAMAGED = 'damaged.db';

/** A stopping node hashes its database only up to this size, which takes about a second. */
const LARGEST_DIGESTED_BYTES = 64 << 20;

/**
 * The data folder has lost votes or entries, so the node must not start. The message says what to
 * do.
 */
export class DamagedDataError extends ExpectedError {
  override readonly name = 'DamagedDataError';

  constructor(problem: string, folder: string, isAlone: boolean, options?: ErrorOptions) {
    const repair = isAlone
      ? `This node is the only one of its cluster: restore ${folder} from a backup.`
      : `To repair the node, delete ${folder} while the other nodes run: it then fetches everything from them, and votes again when it has. Repair one node at a time.`;
    super(`${problem}. ${repair}`, options);
  }
}

export interface DataOptions {
  /** Path of the data folder, which this process has locked. */
  readonly folder: string;
  /** This node and its peers. */
  readonly nodes: readonly NodeId[];
  readonly founders?: readonly NodeId[] | undefined;
  readonly aroundLog?: AroundLog | undefined;
  readonly canaries: ReadonlySet<Canary>;
  readonly clock: Clock;
  readonly metrics: NodeMetrics;
  readonly say: (event: Said) => void;
  /** Receives everything that must be closed. */
  readonly cleanup: AsyncDisposableStack;
}

export interface NodeData extends Pick<ReplicaOptions, 'log' | 'snapshots' | 'record' | 'recordFiles'> {
  readonly store: Store;
  /** The node sets this field when it fails. The error decides whether the next start trusts the database. */
  failure?: Error;
  /** Hash of the database, set during the cleanup if the database is small enough. */
  digest?: string | undefined;
}

/** @throws DataFolderError, DamagedDataError */
export async function openNodeData(options: DataOptions): Promise<NodeData> {
  const { folder, cleanup } = options;
  const path = join(folder, STORE);
  const log = await openOwnLog(options, await beginUpgrade(folder, path));
  const store = await openOrRebuildStore(options, log);
  const data: Pick<NodeData, 'failure' | 'digest'> = {};
  cleanup.defer(async () => {
    await store.close();
    if (data.failure instanceof DamagedStoreError) await condemnStore(path, data.failure.message, data.failure.contradictedAt);
    else if (data.failure === undefined) await sealStore(path, store.appliedIndex);
  });
  checkFit(options, log, store);
  if (store.appliedIndex >= log.base.index) await removeStore(join(folder, DAMAGED));
  const recordFiles = recordFilesOf(folder);
  const record = await openMembershipRecord(recordFiles, log.hardState.term > 0);
  cleanup.defer(async () => {
    if ((await stat(path)).size <= LARGEST_DIGESTED_BYTES) data.digest = await store.digest().catch(() => undefined);
  });
  return Object.assign(data, { log, store, record, recordFiles, snapshots: await openSnapshots(folder, store) });
}

async function openOwnLog(options: DataOptions, hasFirstRules: boolean): Promise<RaftLog> {
  const { folder, nodes, founders = nodes, aroundLog = (same) => same, canaries, clock, metrics, cleanup } = options;
  const log = await openLog({
    folder: join(folder, 'log'),
    configuration: { voters: founders },
    hasFirstRules,
    // If the database differed from the majority's, replaying this node's log may reproduce the difference. So hide the entries
    // up to the index at which it was found, so that the node fetches a snapshot instead.
    hiddenThrough: await contradictionOf(join(folder, STORE)),
    onFsync: metrics.onFsync,
    around(files) {
      const wrapped = aroundLog(files);
      return canaries.has('ack-before-fsync') ? forgetfulFolder(wrapped, clock) : wrapped;
    },
  }).catch((error: unknown) => {
    if (!(error instanceof LogDamagedError)) throw error;
    throw new DamagedDataError(error.message, folder, nodes.length === 1, { cause: error });
  });
  cleanup.defer(() => log.close());
  const members = [...membersOf(log.configuration)];
  if (members.some((member) => !nodes.includes(member)))
    throw new DataFolderError(
      'other-members',
      `${folder} belongs to a cluster of ${members.join(', ')}, but the node was started with the members ${nodes.join(', ')}: start it with the same peers as before`,
    );
  // The log is created before the store, so a store without a log means that the log was lost, and with it the node's votes.
  if (log.isNew && existsSync(join(folder, STORE)))
    throw new DamagedDataError(`${folder} has a database, but its Raft log is missing`, folder, nodes.length === 1);
  return log;
}

/** Replaces an unusable database by an empty one. It is refilled from the log or a snapshot. */
async function openOrRebuildStore(options: DataOptions, log: RaftLog): Promise<Store> {
  const { folder, nodes, canaries, clock, metrics, say } = options;
  const storePath = join(folder, STORE);
  const [baseIndex, lastIndex] = [log.base.index, lastIndexOf(log)];
  const makeAgain = async (reason: string) => {
    if (baseIndex > 0 && nodes.length === 1) throw new DamagedDataError(`${storePath} cannot be used: ${reason}`, folder, true);
    if (baseIndex > 0) await moveStore(storePath, join(folder, DAMAGED));
    else await removeStore(storePath);
    metrics.onStoreRebuilt();
    say({ event: 'store-rebuilt', reason });
  };
  const problem = await problemOfStore(storePath, lastIndex);
  if (problem !== undefined) await makeAgain(problem);
  await breakSeal(storePath);
  try {
    const ahead = upgradeStore(storePath, log);
    if (ahead !== undefined) throw lostLog(options, ahead, lastIndex);
    return await openStoreOf(storePath, lastIndex, canaries, clock);
  } catch (error) {
    if (!isUnusableFile(error)) throw error;
    await makeAgain(errorMessage(error));
    return openStoreOf(storePath, lastIndex, canaries, clock);
  }
}

const lastIndexOf = ({ entries, base }: RaftLog) => (entries.at(-1) ?? base).index;

function lostLog({ folder, nodes }: DataOptions, appliedIndex: number, lastIndex: number): DamagedDataError {
  const problem = `the store has applied entry ${appliedIndex}, but the log ends at ${lastIndex}: a part of the log is lost`;
  return new DamagedDataError(problem, folder, nodes.length === 1);
}

function checkFit(options: DataOptions, log: RaftLog, store: Store): void {
  const { folder, nodes } = options;
  const [baseIndex, lastIndex] = [log.base.index, lastIndexOf(log)];
  if (store.appliedIndex > lastIndex) throw lostLog(options, store.appliedIndex, lastIndex);
  if (store.appliedIndex < baseIndex && nodes.length === 1) {
    const problem = `the store has applied entry ${store.appliedIndex}, but the log begins after ${baseIndex}: a part of the store is lost`;
    throw new DamagedDataError(problem, folder, true);
  }
}

async function openSnapshots(folder: string, store: Store): Promise<SnapshotFiles> {
  const path = join(folder, 'snapshots');
  return {
    folder: await openLogFolder(path),
    copyTo: (name) => store.copyTo(join(path, name)),
    async replaceBy(name) {
      await store.replaceBy(join(path, name));
      await removeStore(join(folder, DAMAGED));
    },
  };
}

async function openStoreOf(path: string, lastIndex: number, canaries: ReadonlySet<Canary>, clock: Clock): Promise<Store> {
  const store = await openStore({ path, clock, delaysCommits: true, forgetsWrites: canaries.has('lost-dedup') });
  if (store.appliedIndex <= lastIndex || !canaries.has('ack-before-fsync')) return store;
  // The database has entries that the log has lost. A correct node would refuse to start, but this canary (a deliberately faulty
  // node) hides the loss.
  await store.close();
  await removeStore(path);
  return openStore({ path, clock });
}

const STORE_FILES = ['', '-wal', '-shm'];

async function removeStore(path: string): Promise<void> {
  for (const suffix of STORE_FILES) await rm(`${path}${suffix}`, { force: true });
}

async function moveStore(from: string, to: string): Promise<void> {
  await removeStore(to);
  for (const suffix of STORE_FILES)
    await rename(`${from}${suffix}`, `${to}${suffix}`).catch((error: NodeJS.ErrnoException) => {
      if (error.code !== 'ENOENT') throw error;
    });
}
