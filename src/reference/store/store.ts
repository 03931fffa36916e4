// The store of a node: one writer thread, and reader processes, on one database file.

import { type FileHandle, open, rename, rm } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';
import { backup } from 'node:sqlite';
import type { Clock } from '../../runtime/clock.ts';
import { systemClock } from '../../runtime/clock.ts';
import { syncFolder } from '../../runtime/sync-folder.ts';
import type { Applied, AppliedEntry } from './applied.ts';
import { SqlConnection, StoreFailedError } from './connection.ts';
import { FORMAT, headOfStore, isKnownFormat, migrateStore, otherFormat, readApplied } from './format.ts';
import { Lookups } from './lookups.ts';
import type { StatementOutcome } from './outcome.ts';
import type { SqlValue } from './bytes.ts';
import { ProcessReader } from './reader.ts';
import type { QueryOptions, Reader } from './reader.ts';
import { Scales } from './scales.ts';
import { StoreClosedError, Writer } from './writer.ts';

export type { Applied } from './applied.ts';
export type { SqlValue } from './bytes.ts';
export { StoreFailedError } from './connection.ts';
export type { OutcomeCode, ResultSet, StatementOutcome } from './outcome.ts';
export { type QueryOptions, type Reader, ReadTimeoutError } from './reader.ts';
export type { Read } from './reader-protocol.ts';
export type { AppliedEntry } from './applied.ts';
export { StoreClosedError } from './writer.ts';

/** Shaped like the pool's manager. */
export interface ReaderManager {
  /** Starts a process, which takes 0.1 to 0.4 s. Throws StoreFailedError or StoreClosedError. */
  create(): Promise<Reader>;
  /** Rejects with StoreFailedError if the reader cannot be used again. */
  recycle(reader: Reader): Promise<void>;
  /** Ends the reader's process. Never rejects. */
  destroy(reader: Reader): Promise<void>;
}

export interface Store {
  /** Index of the last entry that `apply` has answered. Initially read from the database. */
  readonly appliedIndex: number;
  /** The same entry with its term, and the checksum up to it. */
  readonly applied: Applied;
  /**
   * Applies committed entries, in order and without gaps; see StateMachine.apply, also for large
   * answers. If answers are small, several calls may be in progress. Rejects with StoreFailedError,
   * after which the store cannot be used.
   */
  apply(entries: readonly AppliedEntry[]): Promise<StatementOutcome[]>;
  /**
   * Lets `readers` and `lookups` see everything applied. Call it before each read of a store with `delaysCommits`. Returns
   * undefined if there is nothing to wait for. Rejects like `apply`.
   */
  prepareRead(): Promise<void> | undefined;
  /**
   * Makes everything applied durable. Resolves to the last index that no loss of power can undo.
   * Rejects with the file system's error. Then nobody knows what is durable, so the store must not
   * be used again.
   */
  sync(): Promise<number>;
  /**
   * Copies the database into a new file, without entries applied meanwhile. Takes about a second
   * per 100 MB. Resolves to the last entry in the copy.
   */
  copyTo(path: string): Promise<Applied>;
  /**
   * Replaces this database by another one, which must be synced and have applied more. Reads in
   * progress still see the old one. Do not apply entries meanwhile. After a crash, one of the two
   * is there, complete. Rejects like `apply`.
   */
  replaceBy(path: string): Promise<void>;
  readonly readers: ReaderManager;
  /** Runs small reads without a reader. */
  readonly lookups: Pick<Lookups, 'together'>;
  /** Decides how a write may enter the log. */
  readonly scales: Scales;
  /**
   * Runs a write in another process and undoes it. Resolves when the write has ended, whatever its
   * outcome. Rejects like Reader.query. Run one at a time, and apply nothing meanwhile, because
   * that would have to wait.
   */
  rehearse(sql: string, params: readonly SqlValue[], options: QueryOptions): Promise<void>;
  /** See `digestOf`. */
  digest(): Promise<string>;
  /**
   * Hashes the state after the batches in progress, while later ones are applied. One at a time.
   */
  digestInBackground(): Promise<string>;
  /** Waits for batches in progress, stops reads, and ends all threads and processes. */
  close(): Promise<void>;
}

export interface StoreOptions {
  /** The database file. Created if missing, in a folder that must exist. */
  readonly path: string;
  readonly clock?: Clock;
  /**
   * Whether calls of `apply` share a transaction while nobody reads. A commit writes at least three pages, however small its
   * entries are. After a crash, the caller must apply the entries after `appliedIndex` again. Default false.
   */
  readonly delaysCommits?: boolean;
  /** Only for known-bad nodes in tests: see StateMachineOptions. */
  readonly forgetsWrites?: boolean;
}

/** Pages copied per step: about 4 MB, in a libuv thread. */
const COPIED_PAGES = 1_000;

/**
 * For this long after a read, every batch is committed at once, so that further reads do not wait for the writer's thread. The
 * time was chosen: a longer one lets rare reads cause many commits.
 */
const READS_EXPECTED_MS = 50;

/**
 * Upgrades a file of an earlier format in place. Its `applied` then has term 0, and a checksum that
 * begins there. Rejects with StoreFailedError if the file cannot be used. Then nothing is left
 * running.
 * @example
 * ```ts
 * import { openStore } from '@windtunnel/harness/store';
 * const store = await openStore({ path: 'replica.db' });
 * console.log(store.appliedIndex, await store.digest());
 * await store.close();
 * ```
 */
export async function openStore(options: StoreOptions): Promise<Store> {
  const { path, clock = systemClock, delaysCommits = false, forgetsWrites = false } = options;
  const file = resolve(path);
  const head = headOfStore(file);
  if (head !== undefined && !isKnownFormat(head.format)) throw otherFormat(head.format);
  if (head !== undefined && head.format !== FORMAT) migrateStore(file, (index) => ({ index, term: 0, checksum: 0 }));
  return new FileStore(await openDatabase(file, forgetsWrites), { path: file, clock, delaysCommits, forgetsWrites });
}

class FileStore implements Store {
  readonly #file: string;
  readonly #clock: Clock;
  readonly #delaysCommits: boolean;
  readonly #forgetsWrites: boolean;
  readonly #live = new Set<ProcessReader>();
  #database: OpenDatabase;
  #closed = false;
  #wasReadSinceApply = false;
  #readsExpectedUntilMs = -Infinity;
  #rehearsing: ProcessReader | undefined;
  /** Settles when no replacement is in progress. */
  #replacing: Promise<void> = Promise.resolve();

  constructor(database: OpenDatabase, { path, clock, delaysCommits, forgetsWrites }: Required<StoreOptions>) {
    this.#database = database;
    this.#file = path;
    this.#clock = clock;
    this.#delaysCommits = delaysCommits;
    this.#forgetsWrites = forgetsWrites;
  }

  readonly readers: ReaderManager = {
    create: async () => {
      for (;;) {
        await this.#replacing;
        if (this.#closed) throw new StoreClosedError('the store is closed');
        const reader = await ProcessReader.start(this.#file, this.#clock, this.#onStart);
        if (!reader.isRetired) return reader;
        await reader.end();
      }
    },
    async recycle(reader) {
      if (!ours(reader).usable) throw new StoreFailedError('this reader was stopped: create a new reader');
    },
    async destroy(reader) {
      await ours(reader).end();
    },
  };

  get appliedIndex(): number {
    return this.#database.writer.applied.index;
  }

  get applied(): Applied {
    return this.#database.writer.applied;
  }

  apply(entries: readonly AppliedEntry[]): Promise<StatementOutcome[]> {
    const nowMs = this.#clock.now();
    if (this.#wasReadSinceApply) this.#readsExpectedUntilMs = nowMs + READS_EXPECTED_MS;
    this.#wasReadSinceApply = false;
    return this.#database.writer.apply(entries, this.#delaysCommits && nowMs >= this.#readsExpectedUntilMs);
  }

  prepareRead(): Promise<void> | undefined {
    this.#wasReadSinceApply = true;
    return this.#database.writer.commit();
  }

  async sync(): Promise<number> {
    await this.#replacing;
    const { writer, log } = this.#database;
    const { index } = writer.applied;
    await writer.commit();
    await log.datasync();
    return index;
  }

  async copyTo(to: string): Promise<Applied> {
    await this.#replacing;
    await this.#database.writer.commit();
    const connection = new SqlConnection(this.#file, { readOnly: true });
    try {
      // One transaction for all steps. Otherwise the copy would start again after every write.
      connection.database.exec('BEGIN');
      const applied = readApplied(connection);
      await backup(connection.database, to, { rate: COPIED_PAGES });
      return applied;
    } finally {
      connection.close();
    }
  }

  replaceBy(by: string): Promise<void> {
    const replaced = this.#replace(resolve(by));
    this.#replacing = replaced.catch(() => {});
    return replaced;
  }

  get lookups(): Lookups {
    return this.#database.lookups;
  }

  get scales(): Scales {
    return this.#database.scales;
  }

  async rehearse(sql: string, params: readonly SqlValue[], options: QueryOptions): Promise<void> {
    if (this.#closed) throw new StoreClosedError('the store is closed');
    await this.#database.writer.commit();
    if (this.#rehearsing?.usable !== true)
      this.#rehearsing = await ProcessReader.start(this.#file, this.#clock, this.#onStart, 'rehearse');
    await this.#rehearsing.query(sql, params, options);
  }

  digest(): Promise<string> {
    return this.#database.writer.digest();
  }

  digestInBackground(): Promise<string> {
    return this.#database.writer.digestInBackground();
  }

  async close(): Promise<void> {
    this.#closed = true;
    await this.#replacing;
    // The last connection copies the write-ahead log into the database. This should be the writer.
    await Promise.all([...this.#live].map((reader) => reader.end()));
    await this.#database.close();
  }

  readonly #onStart = (reader: ProcessReader) => {
    this.#live.add(reader);
    void reader.exited.then(() => this.#live.delete(reader));
  };

  async #replace(by: string): Promise<void> {
    // A newer node may have sent it.
    const format = headOfStore(by)?.format;
    if (format !== FORMAT) throw otherFormat(format);
    for (const reader of this.#live) reader.retire();
    await this.#rehearsing?.end();
    await this.#database.close();
    // SQLite keeps its log while readers are open. The log must not be applied to the new database.
    for (const suffix of ['-wal', '-shm']) await rm(`${this.#file}${suffix}`, { force: true });
    await syncFolder(dirname(this.#file));
    await rename(by, this.#file);
    await syncFolder(dirname(this.#file));
    this.#database = await openDatabase(this.#file, this.#forgetsWrites);
  }
}

interface OpenDatabase {
  readonly writer: Writer;
  readonly scales: Scales;
  readonly lookups: Lookups;
  /** SQLite's write-ahead log. SQLite syncs it only at checkpoints, and hides failures. */
  readonly log: FileHandle;
  close(): Promise<void>;
}

async function openDatabase(file: string, forgetsWrites: boolean): Promise<OpenDatabase> {
  const opened = new AsyncDisposableStack();
  try {
    const writer = await Writer.start(file, forgetsWrites);
    opened.defer(() => writer.close());
    const log = await open(`${file}-wal`, 'r');
    opened.defer(() => log.close());
    await syncFolder(dirname(file));
    const scales = new Scales(file);
    opened.defer(() => scales.close());
    const lookups = new Lookups(file);
    opened.defer(() => lookups.close());
    return { writer, scales, lookups, log, close: () => opened.disposeAsync() };
  } catch (error) {
    await opened.disposeAsync();
    throw error;
  }
}

function ours(reader: Reader): ProcessReader {
  if (reader instanceof ProcessReader) return reader;
  throw new StoreFailedError('this reader was not made by this store');
}
