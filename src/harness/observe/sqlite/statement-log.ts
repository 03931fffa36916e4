// Reads the log in which an agent notes the SQLite statements of one process or thread. The file is called
// `PID-PARENT-UNIQUE.RUNTIME.sql`, and has the texts of statements. The only parameter in it is the number of a LIMIT, which
// stands in the place of its placeholder. Each line is one of the arrays of `LogLine`.

import { closeSync, constants, fstatSync, openSync, readSync } from 'node:fs';
import { attempt } from '../../../runtime/attempt.ts';
import { formatBytes } from '../../../runtime/numbers.ts';
import { safeLine } from '../../../runtime/plain-text.ts';
import { FollowedSchemas } from './followed-schemas.ts';

type Flag = 0 | 1;

type LogLine =
  /** A new connection: see `FollowedSchemas.open`. */
  | readonly [kind: 'connection', id: number, memoryName: string | null, hasForeignKeys: Flag]
  /** The definitions of the tables, indexes and views in a database's file. */
  | readonly [kind: 'schema', id: number, definitions: readonly string[]]
  | readonly [kind: 'text', id: number, sql: string, schema: number | null]
  /** `isOpen` says that lines of the kind 'rows' may follow. */
  | readonly [
      kind: 'run',
      id: number,
      text: number,
      connection: number,
      startMs: number,
      ms: number,
      isInTransaction: Flag,
      error: string | null,
      rows: number | null,
      affectedRows: number | null,
      isOpen: Flag,
    ]
  /** The totals of a run so far. */
  | readonly [kind: 'rows', run: number, ms: number, rows: number, isOpen: Flag]
  /** The process has loaded a driver whose statements are not logged. */
  | readonly [kind: 'driver', name: string]
  | readonly [kind: 'full'];

/** The types of the fields of each kind of line. The tested system writes the file, so nothing in it is trusted. */
const FIELD_TYPES: Readonly<Record<LogLine[0], RegExp>> = {
  connection: /^number (string|null) number$/,
  schema: /^number array$/,
  text: /^number string (number|null)$/,
  run: /^(number ){6}(string|null) ((number|null) ){2}number$/,
  rows: /^(number ){3}number$/,
  driver: /^string$/,
  full: /^$/,
};

/** The agents have the same limit. */
const MAX_LOG_BYTES = 256 << 20;
/** The agents name at most 2,000 texts at a time. The rest is room for the threads of a process, which write in any order. */
const MAX_TEXTS = 8_000;
const MAX_SCHEMAS = 100;
const MAX_NAME = 60;
const DAMAGED = 'is damaged';
/** A statement whose cursor is left open has ended when its process has been silent for this long. Chosen: half a pause of a survey. */
const SILENT_MS = 20;
/** A process under load is never silent. */
const MAX_OPEN_MS = 1_000;

export interface StatementText {
  /** As the application wrote it, so it may have values. */
  readonly sql: string;
  /** The definitions in its database when it first ran, if they could be read. */
  schema: readonly string[] | undefined;
}

export interface LoggedStatement {
  readonly text: StatementText;
  readonly connection: number;
  readonly startMs: number;
  /** The time in SQLite, without the caller's pauses between rows. */
  ms: number;
  /** Whether a transaction is open after it. */
  readonly isInTransaction: boolean;
  readonly error: string | undefined;
  rows: number | undefined;
  readonly affectedRows: number | undefined;
}

export class StatementLog {
  /** Why statements are missing, as a clause that can follow 'the log'. */
  problem: string | undefined;
  /** A driver that the process has loaded, and whose statements are not logged. */
  otherDriver: string | undefined;
  readonly #path: string;
  readonly #schemas = new Map<number, readonly string[]>();
  readonly #texts = new Map<number, StatementText>();
  /** The texts that have not run yet. Their `schema` is still that of the file. */
  readonly #newTexts = new WeakSet<StatementText>();
  readonly #followed = new FollowedSchemas();
  readonly #open = new Map<number, LoggedStatement>();
  #offset = 0;
  #grownMs = -Infinity;

  constructor(path: string) {
    this.#path = path;
  }

  /** Returns the statements that have ended since the last call. Never throws. */
  take(nowMs: number): LoggedStatement[] {
    const ended: LoggedStatement[] = [];
    for (const text of this.#readLines()) {
      const line = parseLine(text);
      if (line === undefined) this.problem ??= DAMAGED;
      else this.#apply(line, ended);
    }
    for (const [id, statement] of this.#open) {
      if (nowMs - this.#grownMs < SILENT_MS && nowMs - statement.startMs < MAX_OPEN_MS) continue;
      this.#open.delete(id);
      ended.push(statement);
    }
    return ended;
  }

  #apply(line: LogLine, ended: LoggedStatement[]): void {
    switch (line[0]) {
      case 'connection':
        return this.#followed.open(line[1], line[2], line[3] === 1);
      case 'schema':
        return remember(this.#schemas, line[1], line[2].map(String), MAX_SCHEMAS);
      case 'text': {
        const [, id, sql, schema] = line;
        const text = { sql, schema: schema === null ? undefined : this.#schemas.get(schema) };
        this.#newTexts.add(text);
        return remember(this.#texts, id, text, MAX_TEXTS);
      }
      case 'run': {
        const [, id, textId, connection, startMs, ms, isInTransaction, error, rows, affectedRows, isOpen] = line;
        const text = this.#texts.get(textId);
        if (text === undefined) return void (this.problem ??= DAMAGED);
        if (this.#newTexts.delete(text)) text.schema &&= this.#followed.find(connection, text.schema);
        this.#followed.follow(connection, { sql: text.sql, hasFailed: error !== null, isInTransaction: isInTransaction === 1 });
        const statement = {
          text,
          connection,
          startMs,
          ms,
          isInTransaction: isInTransaction === 1,
          error: error === null ? undefined : safeLine(error, MAX_NAME),
          rows: rows ?? undefined,
          affectedRows: affectedRows ?? undefined,
        };
        if (isOpen === 1) this.#open.set(id, statement);
        else ended.push(statement);
        return;
      }
      case 'rows': {
        const [, id, ms, rows, isOpen] = line;
        const statement = this.#open.get(id);
        if (statement === undefined) return;
        Object.assign(statement, { ms, rows });
        if (isOpen === 1) return;
        this.#open.delete(id);
        ended.push(statement);
        return;
      }
      case 'driver':
        this.otherDriver ??= safeLine(line[1], MAX_NAME);
        return;
      case 'full':
        this.problem ??= `has reached its limit of ${formatBytes(MAX_LOG_BYTES)}`;
    }
  }

  /** Leaves a line that is not whole yet for the next call. */
  #readLines(): string[] {
    const file = attempt(() => openSync(this.#path, constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK));
    if (file === undefined) {
      this.problem ??= 'cannot be read';
      return [];
    }
    try {
      const stats = fstatSync(file);
      // The limit of the agents counts characters, and may be passed by one line.
      const size = stats.isFile() ? Math.min(stats.size, 2 * MAX_LOG_BYTES) : 0;
      if (size <= this.#offset) return [];
      this.#grownMs = stats.mtimeMs;
      const buffer = Buffer.allocUnsafe(Math.min(size - this.#offset, MAX_LOG_BYTES));
      const bytes = buffer.subarray(0, readSync(file, buffer, 0, buffer.length, this.#offset));
      const length = bytes.lastIndexOf('\n') + 1;
      this.#offset += length;
      return bytes.toString('utf8', 0, length).split('\n').slice(0, -1);
    } finally {
      closeSync(file);
    }
  }
}

function parseLine(text: string): LogLine | undefined {
  const line: unknown = attempt(() => JSON.parse(text) as unknown);
  if (!Array.isArray(line) || !Object.hasOwn(FIELD_TYPES, String(line[0]))) return undefined;
  const types = line.slice(1).map(describeType).join(' ');
  return FIELD_TYPES[line[0] as LogLine[0]].test(types) ? (line as unknown as LogLine) : undefined;
}

function describeType(field: unknown): string {
  if (field === null) return 'null';
  return Array.isArray(field) ? 'array' : typeof field;
}

function remember<Value>(known: Map<number, Value>, id: number, value: Value, limit: number): void {
  known.set(id, value);
  if (known.size > limit) known.delete(known.keys().next().value as number);
}
