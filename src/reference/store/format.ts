// The formats of a store's file, and the steps from each to the next. A change of format keeps what
// the store has applied. What commands mean is another matter; see rules.ts.

import { existsSync } from 'node:fs';
import { DatabaseSync } from 'node:sqlite';
import { pathToFileURL } from 'node:url';
import type { Applied } from './applied.ts';
import { guard, SqlConnection, StoreFailedError } from './connection.ts';
import { recordSchemaSize } from './schema-size.ts';

export const FORMAT = 3;

/** A write can copy these texts from sqlite_master, so even their spaces must stay. */
const META_DEFINITIONS = {
  1: 'CREATE TABLE _windtunnel_meta (id INTEGER PRIMARY KEY CHECK (id = 1), format INTEGER NOT NULL, applied_index INTEGER NOT NULL)',
  3: `CREATE TABLE _windtunnel_meta (
      id INTEGER PRIMARY KEY CHECK (id = 1), format INTEGER NOT NULL,
      applied_index INTEGER NOT NULL DEFAULT 0, applied_term INTEGER NOT NULL DEFAULT 0, checksum INTEGER NOT NULL DEFAULT 0
    )`,
};

/** Returns term and checksum of the log up to an index. Throws if the log does not have it. */
export type AppliedAt = (index: number) => Applied;

/** The step from each earlier format to the next. */
const STEPS = new Map<number, (connection: SqlConnection, appliedAt: AppliedAt) => void>([
  // Format 2 came with new rules. All replicas must adopt them at the same entry, so the state
  // machine does that at their first command.
  [1, () => {}],
  [2, addTermAndChecksum],
]);

export const isKnownFormat = (format: unknown): format is number => format === FORMAT || STEPS.has(format as number);

function addTermAndChecksum(connection: SqlConnection, appliedAt: AppliedAt): void {
  const [index] = connection.internal('SELECT applied_index FROM _windtunnel_meta').get() as unknown as [bigint];
  const { term, checksum } = appliedAt(Number(index));
  defineMeta(connection, 3);
  connection.internal('UPDATE _windtunnel_meta SET applied_term = ?, checksum = ?').run(term, checksum);
  recordSchemaSize(connection);
}

/**
 * Brings a closed store of a known format to FORMAT, in place. Each step is one synced transaction,
 * so a crash leaves a whole store of one of the formats.
 * @param onStep receives each format that is about to be committed
 * @throws StoreFailedError, or what `appliedAt` throws
 */
export function migrateStore(path: string, appliedAt: AppliedAt, onStep: (format: number) => void = () => {}): void {
  const connection = new SqlConnection(path, { readOnly: false });
  const { database } = connection;
  try {
    guard(`cannot upgrade the database ${path}`, () => {
      database.exec('PRAGMA synchronous = FULL');
      for (let format = formatIn(connection); format !== FORMAT; format++) {
        const step = STEPS.get(format);
        if (step === undefined) throw otherFormat(format);
        database.exec('BEGIN IMMEDIATE');
        step(connection, appliedAt);
        database.exec(`UPDATE _windtunnel_meta SET format = ${format + 1}`);
        onStep(format + 1);
        database.exec('COMMIT');
      }
    });
  } finally {
    connection.close();
  }
}

/**
 * Replaces the definition of our own table, whose later columns have defaults
 * (sqlite.org/lang_altertable.html, "Making Other Kinds Of Table Schema Changes"). ALTER TABLE
 * would leave another text than a new store has, and fails if a user's view is broken.
 */
export function defineMeta(connection: SqlConnection, format: keyof typeof META_DEFINITIONS): void {
  const { database } = connection;
  database.enableDefensive(false);
  try {
    database.exec('PRAGMA writable_schema = ON');
    connection.internal("UPDATE sqlite_master SET sql = ? WHERE name = '_windtunnel_meta'").run(META_DEFINITIONS[format]);
  } finally {
    database.exec('PRAGMA writable_schema = OFF');
    database.enableDefensive(true);
  }
  // Reading the schema again also reads the statistics, and may change plans. So only if needed.
  const isStale =
    connection.internal("SELECT 1 FROM temp.pragma_table_xinfo('_windtunnel_meta') WHERE name = 'checksum'").get() === undefined;
  if (format === FORMAT && isStale) readSchemaAgain(connection);
}

/** Until then the planner keeps its statistics, even if they were dropped or undone. */
export function readSchemaAgain({ database }: SqlConnection): void {
  database.exec('PRAGMA writable_schema = RESET');
}

export interface StoreHead {
  /** Undefined for a database that does not say. */
  readonly format: unknown;
  readonly appliedIndex: unknown;
  /** False if it has only met the first rules, or no command at all. */
  readonly knowsLaterRules: boolean;
}

/**
 * Reads what a closed store says about itself, and changes nothing. Undefined if it is missing or
 * has no table. Throws StoreFailedError if it cannot be read.
 */
export function headOfStore(path: string): StoreHead | undefined {
  if (!existsSync(path)) return undefined;
  const url = pathToFileURL(path);
  // Otherwise SQLite makes a write-ahead log, and leaves it behind.
  if (!existsSync(`${path}-wal`)) url.search = 'immutable=1';
  return guard(`cannot read the database ${path}`, () => {
    const database = new DatabaseSync(url, { readOnly: true, timeout: 5_000 });
    try {
      const names = database.prepare('SELECT name FROM sqlite_master').all();
      if (names.length === 0) return undefined;
      const has = (table: string) => names.some(({ name }) => name === table);
      const meta = has('_windtunnel_meta') ? database.prepare('SELECT * FROM _windtunnel_meta').get() : undefined;
      return { format: meta?.['format'], appliedIndex: meta?.['applied_index'], knowsLaterRules: has('_windtunnel_forgotten') };
    } finally {
      database.close();
    }
  });
}

/** Makes our own table in a new database. Throws StoreFailedError for another format. */
export function prepareDatabase(connection: SqlConnection): Applied {
  const { database } = connection;
  database.exec('PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL; PRAGMA cache_size = -16000');
  database.exec('BEGIN IMMEDIATE');
  if (connection.internal("SELECT 1 FROM sqlite_master WHERE name = '_windtunnel_meta'").get() === undefined)
    database.exec(`${META_DEFINITIONS[FORMAT]}; INSERT INTO _windtunnel_meta (id, format) VALUES (1, ${FORMAT})`);
  database.exec('COMMIT');
  return readApplied(connection);
}

/** Reads what a database has applied. Throws StoreFailedError if it has another format. */
export function readApplied(connection: SqlConnection): Applied {
  const format = formatIn(connection);
  if (format !== FORMAT) throw otherFormat(format);
  const [index, term, checksum] = connection
    .internal('SELECT applied_index, applied_term, checksum FROM _windtunnel_meta')
    .get() as unknown as [bigint, bigint, bigint];
  return { index: Number(index), term: Number(term), checksum: Number(checksum) };
}

function formatIn(connection: SqlConnection): number {
  const [format] = connection.internal('SELECT format FROM _windtunnel_meta').get() as unknown as [bigint];
  return Number(format);
}

export const otherFormat = (format: unknown) =>
  new StoreFailedError(`the database has format ${String(format)}; this program reads format ${FORMAT}`);
