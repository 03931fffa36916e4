// Works out the schema that each connection of a process sees, without a question on that connection. An agent reads a file's
// committed schema on a connection of its own. The rest follows from the application's statements: its setting for foreign keys,
// the changes of its open transaction, and the whole schema of a database in memory.

import { attempt } from '../../../runtime/attempt.ts';
import { SchemaCopy } from './schema-copy.ts';

/** A statement that has ended. */
export interface FollowedRun {
  readonly sql: string;
  readonly hasFailed: boolean;
  /** Whether a transaction is open after it. */
  readonly isInTransaction: boolean;
}

interface Database {
  readonly isInMemory: boolean;
  /** The statements that have changed the schema, and that no file shows. Undefined if one of them was cut. */
  changes: string[] | undefined;
}

interface Connection {
  readonly database: Database;
  hasForeignKeys: boolean;
  /** Present in a transaction: the number of changes before it. */
  committed: number | undefined;
  /** For the savepoints of the open transaction, the number of changes before each. */
  readonly savepoints: Map<string, number | undefined>;
  /** The latest result of `find`, and what it was made of. */
  last?: { readonly key: string; readonly stored: readonly string[]; readonly schema: readonly string[] };
}

/** The agents cut a text at this length. */
const MAX_TEXT_CHARACTERS = 100_000;
/** No log says when a connection is closed, so the one that has been unused for longest is forgotten. */
const MAX_CONNECTIONS = 10_000;
const STATEMENT = /(?:[^;'"`[/-]+|'[^']*'|"[^"]*"|`[^`]*`|\[[^\]]*\]|--.*|\/\*[^]*?\*\/|[^;])+/g;
const LEADING_COMMENTS = /^(?:\s+|--.*|\/\*[^]*?\*\/)+/;
const MAY_MATTER = /\b(?:create|drop|alter|foreign_keys)\b/i;
const CHANGE = /^(?:create|drop|alter)\s+(?:unique\s+|virtual\s+)?(?:table|index|view)\b/i;
const FOREIGN_KEYS = /^pragma\s+(?:main\.)?foreign_keys\s*[=(]\s*['"]?(\w+)/i;
const ROLLBACK = /^\s*rollback\b/i;
const SAVEPOINT = /^\s*(?:savepoint|rollback\s+(?:transaction\s+)?to(?:\s+savepoint)?)\s+\W?(\w+)/i;

export class FollowedSchemas {
  readonly #connections = new Map<number, Connection>();
  readonly #sharedInMemory = new Map<string, Database>();
  /** The copy that has got the latest changes. A migration changes one database many times, and would otherwise begin anew each time. */
  #latest:
    | { readonly stored: readonly string[]; readonly changes: string[]; readonly copy: SchemaCopy; applied: number }
    | undefined;

  /** @param memoryName null for a file, and '' for a database in memory that no other connection shares */
  open(id: number, memoryName: string | null, hasForeignKeys: boolean): void {
    const database = this.#sharedInMemory.get(memoryName ?? '') ?? { isInMemory: memoryName !== null, changes: [] };
    if (memoryName) this.#sharedInMemory.set(memoryName, database);
    this.#keep(id, { database, hasForeignKeys, committed: undefined, savepoints: new Map() });
  }

  follow(id: number, { sql, hasFailed, isInTransaction }: FollowedRun): void {
    const connection = this.#connections.get(id);
    if (connection === undefined) return;
    const { database, committed } = connection;
    connection.committed = isInTransaction ? (committed ?? database.changes?.length) : undefined;
    if (!hasFailed && MAY_MATTER.test(sql)) readChanges(connection, sql, committed !== undefined);
    if (isInTransaction) return followSavepoint(connection, sql);
    connection.savepoints.clear();
    if (!database.isInMemory) database.changes = [];
    else if (hasFailed || ROLLBACK.test(sql)) undo(database, committed);
  }

  /**
   * Returns the definitions of the connection's tables, indexes and views, after its setting for foreign keys.
   * @param stored those in the database's file
   */
  find(id: number, stored: readonly string[]): readonly string[] | undefined {
    const connection = this.#connections.get(id);
    const changes = connection?.database.changes;
    if (connection === undefined || changes === undefined) return undefined;
    this.#keep(id, connection);
    // With foreign keys, a DELETE also looks for the rows that refer to its own.
    const setting = `PRAGMA foreign_keys = ${Number(connection.hasForeignKeys)}`;
    const key = `${setting} ${changes.length} ${changes.at(-1)}`;
    if (connection.last?.key === key && connection.last.stored === stored) return connection.last.schema;
    const definitions = changes.length === 0 ? stored : attempt(() => this.#replay(stored, changes));
    if (definitions === undefined) return undefined;
    connection.last = { key, stored, schema: [setting, ...definitions] };
    return connection.last.schema;
  }

  #keep(id: number, connection: Connection): void {
    this.#connections.delete(id);
    this.#connections.set(id, connection);
    if (this.#connections.size > MAX_CONNECTIONS) this.#connections.delete(this.#connections.keys().next().value as number);
  }

  /** @throws if this build of Node has no SQLite */
  #replay(stored: readonly string[], changes: string[]): string[] {
    if (this.#latest?.changes !== changes || this.#latest.stored !== stored)
      this.#latest = { stored, changes, copy: new SchemaCopy(stored), applied: 0 };
    const { copy, applied } = this.#latest;
    for (const sql of changes.slice(applied)) copy.change(sql);
    this.#latest.applied = changes.length;
    return copy.listDefinitions();
  }
}

function followSavepoint({ database, savepoints }: Connection, sql: string): void {
  const [, name] = SAVEPOINT.exec(sql) ?? [];
  if (name === undefined) return;
  if (ROLLBACK.test(sql)) undo(database, savepoints.get(name));
  else savepoints.set(name, database.changes?.length);
}

function undo(database: Database, kept = Infinity): void {
  if (database.changes !== undefined && kept < database.changes.length) database.changes = database.changes.slice(0, kept);
}

function readChanges(connection: Connection, text: string, wasInTransaction: boolean): void {
  for (const [part] of text.matchAll(STATEMENT)) {
    const sql = part.replace(LEADING_COMMENTS, '');
    const [, setting] = FOREIGN_KEYS.exec(sql) ?? [];
    // SQLite ignores this setting in a transaction.
    if (setting !== undefined && !wasInTransaction) connection.hasForeignKeys = /^(?:on|yes|true|[1-9]\d*)$/i.test(setting);
    if (!CHANGE.test(sql)) continue;
    if (text.length >= MAX_TEXT_CHARACTERS) connection.database.changes = undefined;
    connection.database.changes?.push(sql);
  }
}
