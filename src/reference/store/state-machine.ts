// The replicated state machine. Applies committed commands to SQLite in order, each exactly once,
// with the same outcome on every replica. The writer's thread and each simulated host own one.

import { AssertionError } from '../../runtime/assert.ts';
import { type Applied, type AppliedEntry, appliedWith } from './applied.ts';
import type { SqlValue } from './bytes.ts';
import { decodeCommand } from './command.ts';
import type { Command } from './command.ts';
import { guard, isFull, MAX_RESULT_BYTES, newBudget, SqlConnection, StatementError, StoreFailedError } from './connection.ts';
import type { ResultBudget } from './connection.ts';
import { digestOf } from './digest.ts';
import { refuseLargestRowId } from './first-row-ids.ts';
import { defineMeta, FORMAT, prepareDatabase, readSchemaAgain } from './format.ts';
import type { StatementOutcome } from './outcome.ts';
import { RowIdGuard } from './row-ids.ts';
import { type Rules, rulesOf } from './rules.ts';
import { SCHEMA_CHANGES, SchemaCheck } from './schema-check.ts';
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
   * Whether a retried write is applied again. Only for deliberately faulty nodes, which the checkers must catch. Default false.
   */
  readonly forgetsWrites?: boolean;
}

/** A batch ends once its results exceed this size. A result can be 60,000 times as large as its log entry. */
const LARGE_ANSWERS_BYTES = 8 << 20;

/** After a command has failed, this many further entries run with savepoints, because more failures are likely. */
const CAREFUL_ENTRIES = 100_000;

/**
 * A delayed commit happens once this many bytes of entries wait for it. The limit was chosen: a higher one would cost memory, and
 * time to apply the entries again after a crash.
 */
const MAX_UNCOMMITTED_BYTES = 256 << 10;

/** A command without a savepoint failed, and may have left some of its changes behind. */
class NoSavepointError extends Error {}

/**
 * SQLite reported a full disk for the command at `index`, and may have undone the whole batch. SQLite reports the same error when
 * AUTOINCREMENT has no ids left.
 */
class FullError extends Error {
  readonly index: number;
  constructor(index: number) {
    super();
    this.index = index;
  }
}

const NO_IDS_LEFT: StatementOutcome = {
  ok: false,
  code: 'sql-error',
  message: 'a table with AUTOINCREMENT has no ids left: give the row its id',
};

/**
 * Durability: the consensus log is synced before anything is acknowledged. So the database runs in WAL mode with
 * synchronous=NORMAL, which syncs only at checkpoints. A crash of the process loses no transaction. A loss of power may take the
 * database back to an earlier transaction, but never to a state between two transactions
 * (sqlite.org/pragma.html#pragma_synchronous). Each transaction contains its applied index and its sessions, so applying
 * continues from there and reaches the same state.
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
  #committed: Applied;
  /** The entries after `#committed`. They are kept, because a later command may force a rollback of their transaction. */
  #uncommitted: AppliedEntry[] = [];
  #uncommittedBytes = 0;
  /** Whether the open transaction has changed the schema. The leader weighs writes on another connection, which must see that. */
  #hasNewSchema = false;
  /** Batches that begin before this index use savepoints. */
  #carefulUntil = 0;
  /** The rules for which the database is prepared. Undefined after opening and after a rollback. */
  #rules: Rules | undefined;
  /**
   * Log indexes of the commands that failed because AUTOINCREMENT has no ids left. Set only while a batch is repeated in memory;
   * see `#ruleOutDisk`.
   */
  #outOfIds: Set<number> | undefined;
  /**
   * Whether the transaction must be committed now, because it changed the schema under rules that keep ANALYZE statistics. A
   * later failure in the same transaction would make SQLite reload those statistics, so query plans would depend on how entries
   * are batched.
   */
  #mustCommit = false;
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
      this.#committed = this.#applied;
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

  /** Index of the last entry that other connections can see. */
  get committedIndex(): number {
    return this.#committed.index;
  }

  /**
   * Applies consecutive entries, from `appliedIndex` + 1 on, in one transaction. Under the rules of the first release, a change
   * of the schema ends a transaction. Returns one outcome for each applied entry. If the results are large, only the first
   * entries are applied, but at least one. Invalid SQL is an outcome.
   *
   * Throws StoreFailedError if the database failed, and BytesError for an entry that is not a known
   * command. Then the transaction is undone, and the machine refuses all further work, because only
   * a restart can tell what is on disk.
   * @param mayDelayCommit whether the transaction may stay open for further entries, until `commit`
   */
  apply(entries: readonly AppliedEntry[], mayDelayCommit = false): StatementOutcome[] {
    return this.#orFail(() => {
      if (entries.length === 0) return [];
      const outcomes = this.#applyBatch(entries, mayDelayCommit);
      while (this.#mustCommit && outcomes.length < entries.length)
        outcomes.push(...this.#applyBatch(entries.slice(outcomes.length), mayDelayCommit));
      return outcomes;
    });
  }

  /** Commits the entries whose commit was delayed, if there are any. Fails like `apply`. */
  commit(): void {
    this.#orFail(() => this.#commit());
  }

  /** Invalid SQL and attempts to write give a failed outcome. Throws StoreFailedError. */
  query(sql: string, params: readonly SqlValue[]): StatementOutcome {
    this.#demandWorking();
    const budget = newBudget();
    return runScript(sql, params, (statement, its) => this.#connection.run(statement, its, 'read', budget).result);
  }

  /** See `digestOf`. */
  digest(): string {
    this.commit();
    return guard('cannot read all tables', () => digestOf(this.#connection));
  }

  /** Returns the whole database as bytes. The simulation uses this to keep a database after its process has ended. */
  image(): Uint8Array {
    return this.#connection.database.serialize();
  }

  close(): void {
    this.#failure ??= new StoreFailedError('the state machine is closed');
    this.#schemaCheck.close();
    this.#connection.close();
  }

  #orFail<T>(work: () => T): T {
    this.#demandWorking();
    try {
      return work();
    } catch (error) {
      this.#failure = error as Error;
      // Roll back only if needed: after most I/O or memory errors, SQLite has ended the transaction itself.
      if (this.#connection.database.isTransaction)
        guard('cannot undo a batch', () => this.#connection.internal('ROLLBACK').run());
      throw error;
    }
  }

  #applyBatch(entries: readonly AppliedEntry[], mayDelayCommit: boolean): StatementOutcome[] {
    let expected = this.#applied.index;
    for (const { index } of entries)
      if (index !== ++expected) throw new AssertionError(`the store was asked to apply entry ${index}, but ${expected} is next`);
    const outcomes = this.#runOptimistically(entries);
    const done = entries.slice(0, outcomes.length);
    this.#applied = appliedWith(this.#applied, done);
    for (const entry of done) {
      this.#uncommitted.push(entry);
      this.#uncommittedBytes += entry.data.byteLength;
    }
    const isDue = this.#hasNewSchema || this.#outOfIds !== undefined || this.#uncommittedBytes >= MAX_UNCOMMITTED_BYTES;
    if (isDue || !mayDelayCommit) this.#commit();
    return outcomes;
  }

  #commit(): void {
    if (this.#uncommitted.length === 0) return;
    const applied = this.#applied;
    guard('cannot commit a batch', () => {
      this.#sessions.flush();
      this.#connection
        .internal('UPDATE _windtunnel_meta SET applied_index = ?, applied_term = ?, checksum = ?')
        .run(applied.index, applied.term, applied.checksum);
      this.#connection.internal('COMMIT').run();
      if (this.#outOfIds !== undefined) this.#connection.database.exec('PRAGMA cache_spill = ON');
      this.#outOfIds = undefined;
    });
    this.#committed = applied;
    this.#takeUncommitted();
  }

  #takeUncommitted(): AppliedEntry[] {
    this.#uncommittedBytes = 0;
    this.#hasNewSchema = false;
    return this.#uncommitted.splice(0);
  }

  /** Undoes the open transaction. Earlier batches in it have been answered, so they are applied again and committed. */
  #undoBatch(): void {
    if (this.#connection.database.isTransaction) this.#connection.internal('ROLLBACK').run();
    this.#rules = undefined;
    this.#sessions = new Sessions(this.#connection, this.#maxSessions);
    this.#applied = this.#committed;
    const answered = this.#takeUncommitted().map((entry) => ({ ...entry, awaited: false }));
    if (answered.length > 0) this.#applyBatch(answered, false);
  }

  /**
   * A savepoint costs as much as a small write, and few commands fail. So a batch first runs
   * without savepoints. If a command fails, the whole batch is undone and runs again with them.
   */
  #runOptimistically(entries: readonly AppliedEntry[]): StatementOutcome[] {
    for (;;) {
      try {
        return this.#run(entries);
      } catch (error) {
        if (!(error instanceof NoSavepointError || error instanceof FullError)) throw error;
        guard('cannot undo a batch', () => {
          this.#undoBatch();
          if (error instanceof FullError) this.#ruleOutDisk(error);
        });
      }
    }
  }

  /**
   * Tells a full disk from exhausted AUTOINCREMENT ids, which SQLite reports with the same error. The batch's next run keeps all
   * changes in memory until the commit. If the command fails again in that run, it has run out of ids, and fails on every
   * replica. If the disk is full, the commit fails instead.
   */
  #ruleOutDisk({ index }: FullError): void {
    this.#connection.database.exec('PRAGMA cache_spill = OFF');
    this.#outOfIds = this.#outOfIds?.add(index) ?? new Set();
    readSchemaAgain(this.#connection);
  }

  /** Begins or continues a transaction, and leaves it open. */
  #run(entries: readonly AppliedEntry[]): StatementOutcome[] {
    // Always use a savepoint for a batch of one entry. That entry may be a slow write, which a leader applies alone. Without a
    // savepoint, a failure would run the write a second time, and its client has no time for that.
    const isCareful =
      entries.length === 1 ||
      this.#applied.index < this.#carefulUntil ||
      // Also use savepoints if ANALYZE is allowed, because a rollback does not undo its effect on the query planner.
      entries.some(({ data }) => data.length > 0 && rulesOf(data[0]).keepsStatistics);
    if (this.#uncommitted.length === 0) guard('cannot begin a batch', () => this.#connection.internal('BEGIN IMMEDIATE').run());
    this.#mustCommit = false;
    const outcomes: StatementOutcome[] = [];
    for (let at = 0, bytes = 0; at < entries.length && bytes < LARGE_ANSWERS_BYTES && !this.#mustCommit; at++) {
      const { index, data, awaited = true } = entries[at] as AppliedEntry;
      const budget = newBudget();
      if (data.length > 0) this.#follow(rulesOf(data[0]));
      const outcome = data.length === 0 ? NOTHING : this.#applyOnce(decodeCommand(data), index, budget, isCareful);
      outcomes.push(awaited ? outcome : NOTHING);
      if (awaited) bytes += MAX_RESULT_BYTES - budget.bytes;
    }
    return outcomes;
  }

  /**
   * Prepares the database for a command's rules. Preparing it again for the same rules changes nothing. So every replica changes
   * its database at the same entry, no matter when the replica was upgraded or restarted.
   */
  #follow(rules: Rules): void {
    if (rules === this.#rules) return;
    const connection = this.#connection;
    guard(`cannot adopt the rules of version ${rules.version}`, () => {
      this.#rowIds.withdraw();
      connection.forgetPrepared();
      connection.policy.rules = rules;
      if (rules.remembersEvictions) this.#sessions.beginRememberingEvictions();
      if (!rules.keepsStatistics) dropStatistics(connection);
    });
    this.#rules = rules;
  }

  #applyOnce(command: Command, index: number, budget: ResultBudget, isCareful: boolean): StatementOutcome {
    if (command.clientId === '' || this.#forgetsWrites) return this.#execute(command, index, budget, isCareful);
    const known = guard('cannot look up a session', () => this.#sessions.admit(command, index));
    if (known !== undefined) return known;
    const outcome = this.#execute(command, index, budget, isCareful);
    guard('cannot remember a result', () => this.#sessions.record(command, outcome));
    return outcome;
  }

  /** Applies a command completely or not at all. May throw NoSavepointError or FullError. */
  #execute({ sql, params }: Command, index: number, budget: ResultBudget, isCareful: boolean): StatementOutcome {
    if (this.#outOfIds?.has(index) === true) return NO_IDS_LEFT;
    const connection = this.#connection;
    if (isCareful) connection.internal('SAVEPOINT command').run();
    const outcome = runScript(sql, params, (statement, its) => this.#runStatement(statement, its, index, budget));
    if (!outcome.ok) {
      if (!connection.database.isTransaction)
        throw new StoreFailedError(
          `an SQL statement failed in a way that rolled back the whole batch of writes: ${outcome.message}`,
        );
      this.#rowIds.forget();
      this.#carefulUntil = this.#applied.index + CAREFUL_ENTRIES;
      if (!isCareful) throw new NoSavepointError();
      connection.internal('ROLLBACK TO command').run();
    }
    if (isCareful) connection.internal('RELEASE command').run();
    return outcome;
  }

  #runStatement(statement: SqlStatement, params: readonly SqlValue[], index: number, budget: ResultBudget) {
    // A query plan names pages of the file, which differ between replicas.
    if (statement.explain) throw new StatementError('forbidden-sql', 'EXPLAIN cannot be part of a write: send it as a read');
    const changesSchema = SCHEMA_CHANGES.has(statement.keyword);
    if (changesSchema) this.#rowIds.withdraw();
    const reserved = changesSchema ? this.#schemaCheck.reservedNames() : undefined;
    const { guardsEveryRow, keepsStatistics, visibleFormat } = this.#connection.policy.rules;
    this.#hasNewSchema ||= changesSchema;
    this.#mustCommit ||= changesSchema && keepsStatistics;
    let showsOtherFormat = false;
    try {
      const run = this.#connection.run(statement, params, 'write', budget, (prepared) => {
        if (!changesSchema && guardsEveryRow) this.#rowIds.protect(prepared);
        // ALTER is exempt: SQLite reads the table definitions internally for it, and does not copy them into user data.
        showsOtherFormat = visibleFormat !== FORMAT && prepared.facts.readsDefinitions && statement.keyword !== 'ALTER';
        if (showsOtherFormat) defineMeta(this.#connection, visibleFormat);
      });
      if (reserved !== undefined) {
        this.#schemaCheck.verify(run.facts, reserved);
        recordSchemaSize(this.#connection);
      } else if (guardsEveryRow) this.#rowIds.check(run);
      else refuseLargestRowId(this.#connection, run);
      return run.result;
    } catch (error) {
      throw isFull(error) ? new FullError(index) : this.#rowIds.explain(error);
    } finally {
      // Restore the current definition. If the transaction has ended, its rollback has done that already.
      if (showsOtherFormat && this.#connection.database.isTransaction) defineMeta(this.#connection, FORMAT);
      // Drop the compiled statements after a failed schema change too, because they may refer to what was rolled back.
      if (changesSchema) this.#connection.forgetPrepared();
    }
  }

  #demandWorking(): void {
    if (this.#failure === undefined) return;
    if (this.#failure instanceof AssertionError) throw this.#failure;
    throw new StoreFailedError(`the store cannot be used after an earlier failure: ${this.#failure.message}`, {
      cause: this.#failure,
    });
  }
}

const NOTHING: StatementOutcome = { ok: true, results: [] };

function dropStatistics(connection: SqlConnection): void {
  const find = connection.internal("SELECT name FROM sqlite_master WHERE type = 'table' AND name GLOB 'sqlite_stat[0-9]'");
  for (const [name] of find.all() as unknown as [string][]) connection.database.exec(`DROP TABLE ${name}`);
  readSchemaAgain(connection);
}
