// The folder in which a node keeps its state. Only one process may use it.

import { mkdir, open, readdir, readFile, realpath, rename, rm, writeFile } from 'node:fs/promises';
import { hostname } from 'node:os';
import { join, resolve } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { jsonObjectIn } from '../../runtime/attempt.ts';
import { ExpectedError } from '../../runtime/exit-code.ts';
import { known } from '../../runtime/assert.ts';
import { errorMessage } from '../../runtime/error-message.ts';
import { isRunning } from '../../runtime/process-identity.ts';
import { syncFolder } from '../../runtime/sync-folder.ts';
import { syncNames } from './log-files.ts';

/** The folder cannot be used. Nothing in it was changed, but the folder itself may have been created. */
export class DataFolderError extends ExpectedError {
  override readonly name = 'DataFolderError';
  readonly code:
    | 'other-cluster'
    | 'other-node'
    | 'other-members'
    | 'other-format'
    | 'not-ours'
    | 'in-use'
    | 'damaged-identity'
    | 'damaged-record'
    | 'unusable';
  constructor(code: DataFolderError['code'], message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}

/** A small file of a data folder cannot be understood. */
export function damagedRecord(file: string, remedy: string): DataFolderError {
  return new DataFolderError('damaged-record', `${file} is damaged, or was not written by windtunnel. ${remedy}`);
}

export interface DataFolder {
  /** Absolute path. */
  readonly path: string;
  /**
   * Lets other processes use the folder. Call it after everything in it is closed. Can be repeated.
   */
  release(): Promise<void>;
}

export interface DataFolderOptions {
  readonly path: string;
  readonly clusterId: string;
  readonly nodeId: string;
}

const IDENTITY = 'identity.json';
const IDENTITY_DRAFT = 'identity.json.tmp';
const FORMAT = 1;
/**
 * Format number of a folder whose log began under the SQL rules of the first release (see store/rules.ts). Earlier releases
 * refuse this format, because they would misread that log.
 */
const FORMAT_WITH_FIRST_RULES = 2;
/** Name of the lock file, an SQLite database. SQLite may put a journal file beside it. */
const LOCK = 'lock';
const HOLDER = 'lock-holder';
const SQLITE_BUSY = 5;

/**
 * Opens or makes the folder of this node. Rejects with DataFolderError if it belongs to another
 * cluster or node, holds something else, is in use, or cannot be made or read.
 */
export async function openDataFolder({ path, clusterId, nodeId }: DataFolderOptions): Promise<DataFolder> {
  const named = resolve(path);
  const use = async () => {
    const made = await mkdir(named, { recursive: true });
    if (made !== undefined) await syncNames(made, named);
    // Resolve symlinks, so that the folder has only one name.
    const folder = await realpath(named);
    const names = await readdir(folder);
    const foreign = names.filter((name) => name !== IDENTITY_DRAFT && !name.startsWith(LOCK));
    if (foreign.length > 0 && !names.includes(IDENTITY))
      throw new DataFolderError(
        'not-ours',
        `${folder} is not a data folder of windtunnel: it has no ${IDENTITY}, but contains ${foreign.slice(0, 3).join(', ')}`,
      );
    const staleLocks = firstReleaseLocks(folder, names);
    const unlock = await lock(folder);
    try {
      await checkIdentity(folder, clusterId, nodeId);
      // Delete stale lock files. They are named after a process id, which another process may get one day.
      for (const name of staleLocks) await rm(join(folder, name), { force: true });
    } catch (error) {
      await unlock();
      throw error;
    }
    return { path: folder, release: unlock };
  };
  try {
    return await use();
  } catch (error) {
    if (error instanceof DataFolderError) throw error;
    throw new DataFolderError('unusable', `cannot use ${named} as data folder: ${errorMessage(error)}`, { cause: error });
  }
}

async function checkIdentity(folder: string, clusterId: string, nodeId: string): Promise<void> {
  const file = join(folder, IDENTITY);
  const text = await readFile(file, 'utf8').catch((error: NodeJS.ErrnoException) => {
    if (error.code === 'ENOENT') return undefined;
    throw error;
  });
  if (text === undefined) {
    await writeIdentity(folder, { format: FORMAT, clusterId, nodeId });
    return;
  }
  const identity = parseIdentity(text);
  if (identity === undefined)
    throw new DataFolderError(
      'damaged-identity',
      `${file} is damaged, or was not written by windtunnel: ${text.slice(0, 100)}. Restore that file from a backup, or delete the node's whole folder while the other nodes run.`,
    );
  if (identity.format !== FORMAT && identity.format !== FORMAT_WITH_FIRST_RULES)
    throw new DataFolderError(
      'damaged-identity',
      `${file} has format ${String(identity.format)}; this program reads formats up to ${FORMAT_WITH_FIRST_RULES}: start the newer windtunnel that wrote it`,
    );
  if (identity.clusterId !== clusterId)
    throw new DataFolderError(
      'other-cluster',
      `${folder} belongs to cluster '${identity.clusterId}', not to '${clusterId}': choose another folder`,
    );
  if (identity.nodeId !== nodeId)
    throw new DataFolderError(
      'other-node',
      `${folder} belongs to node '${identity.nodeId}' of cluster '${clusterId}', not to '${nodeId}'`,
    );
}

interface Identity {
  readonly format: unknown;
  readonly clusterId: string;
  readonly nodeId: string;
}

function parseIdentity(text: string): Identity | undefined {
  const { format, clusterId, nodeId } = jsonObjectIn(text) ?? {};
  return typeof clusterId === 'string' && typeof nodeId === 'string' ? { format, clusterId, nodeId } : undefined;
}

async function writeIdentity(folder: string, identity: Identity): Promise<void> {
  await writeDurably(folder, IDENTITY, `${JSON.stringify(identity, undefined, 2)}\n`);
}

const identityOf = async (folder: string) =>
  known(parseIdentity(await readFile(join(folder, IDENTITY), 'utf8')), 'an open folder has an identity');

/** Whether `recordFirstRules` was ever called for this open folder. */
export async function hasRecordOfFirstRules(folder: string): Promise<boolean> {
  return (await identityOf(folder)).format === FORMAT_WITH_FIRST_RULES;
}

/** Records durably that the log in this open folder began under the SQL rules of the first release (see store/rules.ts). */
export async function recordFirstRules(folder: string): Promise<void> {
  await writeIdentity(folder, { ...(await identityOf(folder)), format: FORMAT_WITH_FIRST_RULES });
}

/** Writes the whole file or nothing, even if the power fails. */
export async function writeDurably(folder: string, name: string, text: string): Promise<void> {
  const draft = join(folder, `${name}.tmp`);
  const handle = await open(draft, 'w');
  try {
    await handle.writeFile(text);
    await handle.sync();
  } finally {
    await handle.close();
  }
  await rename(draft, join(folder, name));
  await syncFolder(folder);
}

/**
 * Returns the lock files of the first release, which are named after their processes. Throws DataFolderError if one of these
 * processes still runs.
 */
function firstReleaseLocks(folder: string, names: readonly string[]): string[] {
  const locks = names.map((name) => /^lock-(\d+)-(\d+)$/.exec(name)).filter((match) => match !== null);
  for (const [, pid, startTime] of locks)
    if (isRunning(Number(pid), Number(startTime)))
      throw new DataFolderError('in-use', `${folder} is used by process ${pid}: stop that one first, or choose another folder`);
  return locks.map(([name]) => name);
}

/** Keeps locks from being garbage collected, which would release them. */
const held = new Set<DatabaseSync>();

/**
 * Takes a kernel lock on a file in the folder, through SQLite. The lock ends with the process, and it works between containers,
 * whose processes do not see one another.
 */
async function lock(folder: string): Promise<() => Promise<void>> {
  const database = new DatabaseSync(join(folder, LOCK), { timeout: 0 });
  try {
    database.exec('begin exclusive');
  } catch (error) {
    database.close();
    if ((error as { errcode?: number }).errcode !== SQLITE_BUSY) throw error;
    const holder = await readFile(join(folder, HOLDER), 'utf8').catch(() => 'another process');
    throw new DataFolderError('in-use', `${folder} is used by ${holder}: stop that one first, or choose another folder`);
  }
  held.add(database);
  // Record who holds the lock, only for error messages. The lock file itself is never deleted, because another process could then
  // lock a new file of that name.
  await writeFile(join(folder, HOLDER), `process ${process.pid} on ${hostname()}`).catch(() => {});
  return async () => {
    if (held.delete(database)) database.close();
  };
}
