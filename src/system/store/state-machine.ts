// The replicated state machine. Applies committed commands to SQLite in order, each exactly once,
// with the same outcome on every replica. The writer's thread and each simulated host own one.

import { AssertionError } from '../../runtime/assert.ts';
import { type Applied, type AppliedEntry, appliedWith } from './applied.ts';
import type { SqlValue } from './bytes.ts';
import { decodeCommand } from './command.ts';
import type { Command } from './command.ts';
import { guard, MAX_RESULT_BYTES, newBudget, SqlConnection, StatementError, StoreFailedError } from './connection.ts';
import type { ResultBudget } from './connection.ts';
import { digestOf } from './digest.ts';
import type { StatementOutcome } from './outcome.ts';
import { RowIdGuard } from './row-ids.ts';
import { SchemaCheck } from './schema-check.ts';
import { recordSchemaSize } from './schema-size.ts';
import { Sessions } from './sessions.ts';
import { runScript } from './script.ts';
import type { SqlStatement } from './sql-text.ts';

export interface StateMachineOptions {
  readonly path: string;
  /** Sessions remembered for retries. Must always be the same on every replica. Default 10,000. */
  readonly maxSessions?: number;
  /** Initial content, as returned by `image`. Default: none. */
  readonly image?: Uint8Array | undefined;
  /**
   * Applies retries again. Only for known-bad nodes, which the checkers must catch. Default false.
   */
  readonly forgetsWrites?: boolean;
}

const SCHEMA_CHANGES = new Set(['CREATE', 'DROP', 'ALTER', 'REINDEX']);

/**
 * Ends a batch once its answers exceed this. An answer can be 60,000 times as large as its entry.
 */
const LARGE_ANSWERS_BYTES = 8 << 20;

/** After a failure, this many entries get savepoints, because more failures are likely. */
const CAREFUL_ENTRIES = 100_000;

/** A command without a savepoint failed, and may have left some of its changes behind. */
class NoSavepointError extends Error {}

/**
 * Durability: the consensus log is synced before anything is acknowledged. So the database runs in
 * WAL mode with synchronous=NORMAL, which syncs only at checkpoints. A crash of the process loses
 * nothing. A loss of power may take the database back to an earlier transaction, but never between
 * two (sqlite.org/pragma.html#pragma_synchronous). Each transaction contains its applied index and
 * its sessions, so applying continues from there and reaches the same state.
 *
 * Two rules follow. The applied index is always read from the database, never remembered elsewhere.
 * Log compaction must sync the database first, and keep every entry above the index that
 * was durable then.
 */
export class StateMachine {
  readonly #connection: SqlConnection;
  readonly #maxSessions: number;
  #sessions: Sessions;
  readonly #schemaCheck: SchemaCheck;
  readonly #rowIds: RowIdGuard;
  readonly #forgetsWrites: boolean;
  #applied: Applied;
  /** Batches that begin before this index use savepoints. */
  #carefulUntil = 0;
  #failure: Error | undefined;

  /** Opens or creates the database. Throws StoreFailedError if it cannot be used. */
  constructor({ path, maxSessions = 10_000, image, forgetsWrites = false }: StateMachineOptions) {
    this.#forgetsWrites = forgetsWrites;
    this.#maxSessions = maxSessions;
    const connection = new SqlConnection(path, { readOnly: false });
    this.#connection = connection;
    if (image !== undefined) connection.database.deserialize(image);
    this.#rowIds = new RowIdGuard(connection);
    try {
      this.#applied = guard(`cannot use the database ${path}`, () => prepareDatabase(connection));
      this.#sessions = guard('cannot read the sessions', () => new Sessions(connection, maxSessions));
      this.#schemaCheck = new SchemaCheck(connection);
    } catch (error) {
      connection.close();
      throw error;
    }
  }

  /** Index of the last entry in the database. 0: none. */
  get appliedIndex(): number {
    return this.#applied.index;
  }

  get applied(): Applied {
    return this.#applied;
  }

  /**
   * Applies consecutive entries, from `appliedIndex` + 1 on, in one transaction. Returns their
   * outcomes. If the answers are large, only the first entries are applied, at least one: as many
   * as there are outcomes. Invalid SQL is an outcome.
   *
   * Throws StoreFailedError if the database failed, and BytesError for an entry that is not a
   * command of this version. Then nothing is applied, and the machine refuses all further work,
   * because only a restart can tell what is on disk.
   */
  apply(entries: readonly AppliedEntry[]): StatementOutcome[] {
    this.#demandWorking();
    if (entries.length === 0) return [];
    try {
      return this.#applyBatch(entries);
    } catch (error) {
      this.#failure = error as Error;
      // SQLite itself ends the transaction on most failures of the machine.
      if (this.#connection.database.isTransaction)
        guard('cannot undo a batch', () => this.#connection.internal('ROLLBACK').run());
      throw error;
    }
  }

  /** Invalid SQL and attempts to write give a failed outcome. Throws StoreFailedError. */
  query(sql: string, params: readonly SqlValue[]): StatementOutcome {
    this.#demandWorking();
    const budget = newBudget();
    return runScript(sql, params, (statement, its) => this.#connection.run(statement, its, 'read', budget).result);
  }

  /** See `digestOf`. */
  digest(): string {
    this.#demandWorking();
    return guard('cannot read all tables', () => digestOf(this.#connection));
  }

  /** The whole database as bytes. This is how it outlives its process in the simulation. */
  image(): Uint8Array {
    return this.#connection.database.serialize();
  }

  close(): void {
    this.#failure ??= new StoreFailedError('the state machine is closed');
    this.#schemaCheck.close();
    this.#connection.close();
  }

  #applyBatch(entries: readonly AppliedEntry[]): StatementOutcome[] {
    let expected = this.#applied.index;
    for (const { index } of entries)
      if (index !== ++expected) throw new AssertionError(`entry ${index} was to be applied where ${expected} is next`);
    const outcomes = this.#runOptimistically(entries);
    const applied = appliedWith(this.#applied, entries.slice(0, outcomes.length));
    guard('cannot commit a batch', () => {
      this.#sessions.flush();
      this.#connection
        .internal('UPDATE _windtunnel_meta SET applied_index = ?, applied_term = ?, checksum = ?')
        .run(applied.index, applied.term, applied.checksum);
      this.#connection.internal('COMMIT').run();
    });
    this.#applied = applied;
    return outcomes;
  }

  /**
   * A savepoint costs as much as a small write, and few commands fail. So a batch first runs
   * without savepoints. If a command fails, the whole batch is undone and runs again with them.
   */
  #runOptimistically(entries: readonly AppliedEntry[]): StatementOutcome[] {
    try {
      return this.#run(entries);
    } catch (error) {
      if (!(error instanceof NoSavepointError)) throw error;
    }
    guard('cannot undo a batch', () => {
      this.#connection.internal('ROLLBACK').run();
      this.#connection.forgetPrepared();
      this.#sessions = new Sessions(this.#connection, this.#maxSessions);
    });
    return this.#run(entries);
  }

  /** Begins a transaction and leaves it open. */
  #run(entries: readonly AppliedEntry[]): StatementOutcome[] {
    // A leader applies a heavy write alone. Its client has no time for a second run.
    const isCareful = entries.length === 1 || this.#applied.index < this.#carefulUntil;
    guard('cannot begin a batch', () => this.#connection.internal('BEGIN IMMEDIATE').run());
    const outcomes: StatementOutcome[] = [];
    for (let at = 0, bytes = 0; at < entries.length && bytes < LARGE_ANSWERS_BYTES; at++) {
      const { index, data, awaited = true } = entries[at] as AppliedEntry;
      const budget = newBudget();
      const outcome = data.length === 0 ? NOTHING : this.#applyOnce(decodeCommand(data), index, budget, isCareful);
      outcomes.push(awaited ? outcome : NOTHING);
      if (awaited) bytes += MAX_RESULT_BYTES - budget.bytes;
    }
    return outcomes;
  }

  #applyOnce(command: Command, index: number, budget: ResultBudget, isCareful: boolean): StatementOutcome {
    if (command.clientId === '' || this.#forgetsWrites) return this.#execute(command, budget, isCareful);
    const known = guard('cannot look up a session', () => this.#sessions.admit(command, index));
    if (known !== undefined) return known;
    const outcome = this.#execute(command, budget, isCareful);
    guard('cannot remember a result', () => this.#sessions.record(command, outcome));
    return outcome;
  }

  /** Applies a command completely or not at all. Unless careful, it may throw NoSavepointError. */
  #execute({ sql, params }: Command, budget: ResultBudget, isCareful: boolean): StatementOutcome {
    const connection = this.#connection;
    if (isCareful) connection.internal('SAVEPOINT command').run();
    const outcome = runScript(sql, params, (statement, its) => this.#runStatement(statement, its, budget));
    if (!outcome.ok) {
      if (!connection.database.isTransaction)
        throw new StoreFailedError(`a statement ended the transaction of its batch: ${outcome.message}`);
      this.#rowIds.forget();
      this.#carefulUntil = this.#applied.index + CAREFUL_ENTRIES;
      if (!isCareful) throw new NoSavepointError();
      connection.internal('ROLLBACK TO command').run();
    }
    if (isCareful) connection.internal('RELEASE command').run();
    return outcome;
  }

  #runStatement(statement: SqlStatement, params: readonly SqlValue[], budget: ResultBudget) {
    // A query plan names pages of the file, which differ between replicas.
    if (statement.explain) throw new StatementError('forbidden-sql', 'EXPLAIN cannot be part of a write: send it as a read');
    const changesSchema = SCHEMA_CHANGES.has(statement.keyword);
    if (changesSchema) this.#rowIds.withdraw();
    try {
      const run = this.#connection.run(statement, params, 'write', budget, (prepared) => {
        if (!changesSchema) this.#rowIds.protect(prepared);
      });
      if (changesSchema) {
        this.#schemaCheck.verify(run.facts);
        recordSchemaSize(this.#connection);
      } else this.#rowIds.check(run);
      return run.result;
    } catch (error) {
      throw this.#rowIds.explain(error);
    } finally {
      // Also after a failure, because compiled statements may refer to what is now undone.
      if (changesSchema) this.#connection.forgetPrepared();
    }
  }

  #demandWorking(): void {
    if (this.#failure === undefined) return;
    if (this.#failure instanceof AssertionError) throw this.#failure;
    throw new StoreFailedError(`the store has failed before: ${this.#failure.message}`, { cause: this.#failure });
  }
}

const NOTHING: StatementOutcome = { ok: true, results: [] };
/** Format 3 added the term and the checksum of the last applied entry. */
const FORMAT = 3n;

function prepareDatabase(connection: SqlConnection): Applied {
  const { database } = connection;
  database.exec('PRAGMA journal_mode = WAL; PRAGMA synchronous = NORMAL; PRAGMA cache_size = -16000');
  database.exec(`
    BEGIN IMMEDIATE;
    CREATE TABLE IF NOT EXISTS _windtunnel_meta (
      id INTEGER PRIMARY KEY CHECK (id = 1), format INTEGER NOT NULL,
      applied_index INTEGER NOT NULL DEFAULT 0, applied_term INTEGER NOT NULL DEFAULT 0, checksum INTEGER NOT NULL DEFAULT 0
    );
    INSERT INTO _windtunnel_meta (id, format, applied_index) VALUES (1, ${FORMAT}, 0) ON CONFLICT DO NOTHING;
    COMMIT`);
  return readApplied(connection);
}

/** Reads what a database has applied. Throws StoreFailedError if it is of another version. */
export function readApplied(connection: SqlConnection): Applied {
  const [format] = connection.internal('SELECT format FROM _windtunnel_meta').get() as unknown as [bigint];
  if (format !== FORMAT) throw new StoreFailedError(`the database has format ${format}; this program reads format ${FORMAT}`);
  const [index, term, checksum] = connection
    .internal('SELECT applied_index, applied_term, checksum FROM _windtunnel_meta')
    .get() as unknown as [bigint, bigint, bigint];
  return { index: Number(index), term: Number(term), checksum: Number(checksum) };
}
