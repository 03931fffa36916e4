// Asks MySQL or MariaDB for the plan of a statement, without executing it. Sources: EXPLAIN and SHOW INDEX in their manuals.

import { isSameName, joinPlans, type PlanReading, type TableIndex } from '../../../result/plans/statement-plan.ts';
import { type Dialogue, leaveUnread, LOCKED, TOO_LONG, withIndexes } from '../../plans/dialogue.ts';
import type { StatementPart } from '../split-statements.ts';
import { readSqlShape, type TableUse } from '../sql-shape.ts';
import type { MysqlCapabilities } from './handshake.ts';
import { query, queryPrepared } from './own-commands.ts';
import { readIndexes, readPlan } from './read-plan.ts';

export interface MysqlStatement {
  readonly name: string;
  /** Undefined if the statement was cut. */
  readonly parts: readonly StatementPart[] | undefined;
  /** Present for a prepared statement: see `queryPrepared`. */
  readonly parameters: string | undefined;
  /** The statement that chooses its database. */
  readonly use: string | undefined;
}

/** The planner may evaluate a part of a statement. Other sessions would notice these parts. */
const HAS_EFFECT = /\b(?:(?:nextval|setval|get_lock|sleep) ?\(|next value for\b)/i;
/** The planner reads the rows that a unique key finds, and with such a clause it locks them. */
const LOCKING =
  /\b(?:for\s+(?:update|share)(?:\s+of\s+[\w`.]+(?:\s*,\s*[\w`.]+)*)?|lock\s+in\s+share\s+mode)(?:\s+(?:nowait|skip\s+locked|wait\s+\d+))?\b/gi;
/** The errors for a database and for a table that does not exist. */
const GONE = new Set(['1049', '1146']);
const LOCK_WAIT_TIMEOUT = '1205';
const STORED_FUNCTIONS =
  "SELECT routine_name AS name FROM information_schema.routines WHERE routine_type = 'FUNCTION' AND routine_schema <> 'sys'";
const CALL = /([\w$]+)`? ?\(/g;
/** These words are reserved or built in, and need no look at the stored functions. */
const NO_STORED_FUNCTION =
  /^(?:select|from|join|on|where|and|or|not|in|exists|as|values|using|count|sum|min|max|lower|upper|coalesce)$/i;

/** UNLOCK TABLES would commit an open transaction, so the rollback comes first. */
export function* releaseSession(capabilities: MysqlCapabilities): Dialogue<void> {
  for (const sql of [
    'ROLLBACK AND NO CHAIN NO RELEASE',
    'UNLOCK TABLES',
    'SET SESSION autocommit = 1, lock_wait_timeout = 1, innodb_lock_wait_timeout = 1, sql_select_limit = DEFAULT',
    // On this level, a read locks no rows.
    'SET SESSION TRANSACTION ISOLATION LEVEL READ UNCOMMITTED, READ WRITE',
  ])
    if ((yield* query(sql, capabilities)).kind === 'error') throw new Error('the session keeps its transaction');
  // MariaDB before 10.5 lacks this function, and frees such locks when the questions are over.
  yield* query('DO RELEASE_ALL_LOCKS()', capabilities);
}

export function* askForPlan(statement: MysqlStatement, capabilities: MysqlCapabilities): Dialogue<PlanReading> {
  const chosen = statement.use === undefined ? undefined : yield* query(statement.use, capabilities);
  if (chosen?.kind === 'error') return describeRefusal(chosen.code);
  const reading = yield* explainParts(statement, capabilities);
  return yield* withIndexes(reading, () => askForIndexes(readSqlShape(statement.name).tables, capabilities));
}

function* explainParts({ parts, parameters }: MysqlStatement, capabilities: MysqlCapabilities): Dialogue<PlanReading> {
  if (parts === undefined) return TOO_LONG;
  if (parts.some(({ name }) => HAS_EFFECT.test(name))) return leaveUnread('EXPLAIN could run a function that has an effect');
  const readings: PlanReading[] = [];
  for (const part of parts) readings.push(yield* explain(part, parameters, capabilities));
  return joinPlans(readings);
}

function describeRefusal(code: string): PlanReading {
  if (code === LOCK_WAIT_TIMEOUT) return LOCKED;
  return { kind: 'unread', reason: `the database refused EXPLAIN with the error ${code}`, isLate: GONE.has(code) };
}

function* explain(
  { text, name }: StatementPart,
  parameters: string | undefined,
  capabilities: MysqlCapabilities,
): Dialogue<PlanReading> {
  if (yield* mayCallStoredFunction(name, capabilities)) return leaveUnread('EXPLAIN could run a stored function');
  const sql = `EXPLAIN FORMAT=TRADITIONAL ${text.replaceAll(LOCKING, '')}`;
  const explained = yield* parameters === undefined ? query(sql, capabilities) : queryPrepared(sql, parameters, capabilities);
  if (explained.kind === 'error') return describeRefusal(explained.code);
  if (explained.rows[0]?.['select_type'] === undefined) return leaveUnread('the reply to EXPLAIN has an unknown form');
  const shape = readSqlShape(name);
  // The plan of a view names its tables, which the statement does not.
  const ofViews = explained.rows
    .flatMap(({ table }) => table ?? [])
    .filter((table) => /^\w+$/.test(table) && !shape.tables.some(({ alias }) => isSameName(alias, table)))
    .map((table) => ({ table, written: `\`${table}\`` }));
  const indexes = yield* askForIndexes([...shape.tables, ...ofViews], capabilities);
  return { kind: 'read', plan: readPlan(shape, explained.rows, indexes) };
}

function* askForIndexes(
  tables: readonly Pick<TableUse, 'table' | 'written'>[],
  capabilities: MysqlCapabilities,
): Dialogue<TableIndex[]> {
  const indexes: TableIndex[] = [];
  for (const [table, written] of new Map(tables.map((each) => [each.table, each.written]))) {
    const shown = yield* query(`SHOW INDEX FROM ${Buffer.from(written).toString('latin1')}`, capabilities);
    if (shown.kind === 'rows') indexes.push(...readIndexes(table, shown.rows));
  }
  return indexes;
}

function* mayCallStoredFunction(name: string, capabilities: MysqlCapabilities): Dialogue<boolean> {
  const called = Array.from(name.matchAll(CALL), ([, callee = '']) => callee).filter((each) => !NO_STORED_FUNCTION.test(each));
  if (called.length === 0) return false;
  const stored = yield* query(STORED_FUNCTIONS, capabilities);
  return stored.kind === 'error' || stored.rows.some((row) => called.some((each) => isSameName(each, row['name'] ?? '')));
}
