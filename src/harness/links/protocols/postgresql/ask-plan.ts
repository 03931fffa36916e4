// Asks PostgreSQL for the plan of a statement with its values, without executing it. Sources: EXPLAIN and "Query Planning" in its manual.
//
// Behind a connection pooler, the server's session outlives our connection. So each question is a transaction that is rolled back.

import { attempt } from '../../../../runtime/attempt.ts';
import { joinPlans, type PlanReading, type TableIndex } from '../../../result/plans/statement-plan.ts';
import { type Dialogue, leaveUnread, LOCKED, PLAN_COMMENT, TOO_LONG, withIndexes } from '../../plans/dialogue.ts';
import type { StatementPart } from '../split-statements.ts';
import { readSqlShape } from '../sql-shape.ts';
import { HEADER_BYTES, readErrorCode, readType } from './messages.ts';
import { INDEX_QUERY, listRelations, type PlanNode, readIndexes, readPlan } from './read-plan.ts';

/** Texts have one character for each byte. */
export interface PostgresStatement {
  readonly name: string;
  /** Undefined if the statement was cut. */
  readonly parts: readonly StatementPart[] | undefined;
  /** The end of the Parse message. */
  readonly types: string;
  /** The formats and the values of the Bind message. */
  readonly values: string;
  /** The statements that give the session the search path and the role that it had. */
  readonly settings: readonly string[];
}

interface Replies {
  /** The first value of each row. */
  readonly values: string[];
  /** The SQLSTATE of the first error. */
  readonly error: string | undefined;
}

export const NO_VALUES = '\0\0\0\0';
const DECLARE = /^\s*declare\s+(?:"[^"]+"|\S+)[\sa-z]{0,60}?\bcursor\s+(?:with(?:out)?\s+hold\s+)?for\b/i;
/** The planner runs stable functions. They can then write nothing, not even to a sequence. */
const BEGIN = run('BEGIN ISOLATION LEVEL READ COMMITTED READ ONLY') + run('SAVEPOINT question');
/** Those functions would keep the plans that they got under our settings. */
const UNDO = run('ROLLBACK TO question') + run('DISCARD PLANS') + run('ROLLBACK');
/** The errors for a table and for a schema that does not exist. */
const GONE = new Set(['42P01', '3F000']);
const LOCK_NOT_AVAILABLE = '55P03';

const COMMON = {
  // A question that waited for a lock would block the statements behind it, and could be a part of their deadlock.
  lock_timeout: '1ms',
  statement_timeout: '3s',
  jit: 'off',
  max_parallel_workers_per_gather: '0',
  // Otherwise the values would decide which tables the plan names.
  enable_partition_pruning: 'off',
  enable_seqscan: 'off',
  enable_indexonlyscan: 'off',
  enable_hashjoin: 'off',
  enable_mergejoin: 'off',
};
/** A bitmap scan needs a condition. With all other scans off, the planner finds the fewest whole reads, whatever the statistics. */
const FOR_LOOKUPS = { ...COMMON, enable_indexscan: 'off', enable_bitmapscan: 'on', enable_sort: 'on' };
/** With sorts off, it takes the order from an index if one has it. */
const FOR_ORDER = { enable_indexscan: 'on', enable_sort: 'off' };

export function* releaseSession(): Dialogue<void> {
  const { error } = yield* exchange(run('ROLLBACK') + run('SELECT pg_catalog.pg_advisory_unlock_all()'));
  if (error !== undefined) throw new Error('the session keeps its locks');
}

export function* askForPlan(statement: PostgresStatement): Dialogue<PlanReading> {
  const readings: PlanReading[] = [];
  for (const part of statement.parts ?? []) {
    readings.push(yield* explain(part, statement));
    yield* undo();
  }
  return yield* withIndexes(statement.parts === undefined ? TOO_LONG : joinPlans(readings), () => askForIndexes(statement));
}

function* undo(): Dialogue<void> {
  if ((yield* exchange(UNDO)).error !== undefined) throw new Error('the session keeps our settings');
}

function* askForIndexes({ name, settings }: PostgresStatement): Dialogue<TableIndex[] | undefined> {
  const tables = JSON.stringify(readSqlShape(name).tables.map(({ written }) => written));
  const { lock_timeout, statement_timeout } = COMMON;
  const prepare = BEGIN + settings.map((each) => run(each)).join('') + configure({ lock_timeout, statement_timeout });
  const listed = yield* exchange(prepare + run(INDEX_QUERY, encodeValue(tables)));
  yield* undo();
  // The first row is the reply to the settings.
  return listed.error === undefined ? attempt(() => readIndexes(listed.values.slice(1))) : undefined;
}

function* explain({ text, name }: StatementPart, { types, values, settings }: PostgresStatement): Dialogue<PlanReading> {
  const ask = run(`EXPLAIN (VERBOSE, COSTS OFF, FORMAT JSON) ${text.replace(DECLARE, '')}`, values, types);
  const restore = settings.map((each) => run(each)).join('');
  const explained = yield* exchange(BEGIN + restore + configure(FOR_LOOKUPS) + ask + configure(FOR_ORDER) + ask);
  if (explained.error !== undefined) return describeRefusal(explained.error);
  const [forLookups, forOrder] = explained.values.flatMap(parseRoot);
  if (forLookups === undefined || forOrder === undefined) return leaveUnread('the reply to EXPLAIN has an unknown form');
  const listed = yield* exchange(run(INDEX_QUERY, encodeValue(JSON.stringify(listRelations(forLookups)))));
  if (listed.error !== undefined) return describeRefusal(listed.error);
  const plan = attempt(() => readPlan({ name, forLookups, forOrder, indexRows: listed.values }));
  return plan === undefined ? leaveUnread('the reply to EXPLAIN has an unknown form') : { kind: 'read', plan };
}

/** The replies to the settings are no JSON. */
function parseRoot(value: string): PlanNode[] {
  const root = attempt(() => (JSON.parse(value) as [{ readonly Plan?: PlanNode }])[0].Plan);
  return root === undefined ? [] : [root];
}

function describeRefusal(code: string): PlanReading {
  if (code === LOCK_NOT_AVAILABLE) return LOCKED;
  return { kind: 'unread', reason: `PostgreSQL refused EXPLAIN with the error ${code}`, isLate: GONE.has(code) };
}

function* exchange(messages: string): Dialogue<Replies> {
  const values: string[] = [];
  let error: string | undefined;
  for (let reply = yield Buffer.from(messages + frame('S', ''), 'latin1'); ; reply = yield) {
    const type = readType(reply, 0);
    if (type === 'Z') return { values, error };
    if (type === 'E') error ??= readErrorCode(reply, HEADER_BYTES, reply.length);
    // The number of values and the length of the first come before it.
    if (type === 'D')
      values.push(reply.toString('utf8', HEADER_BYTES + 6, HEADER_BYTES + 6 + reply.readInt32BE(HEADER_BYTES + 2)));
  }
}

function configure(settings: Readonly<Record<string, string>>): string {
  const calls = Object.entries(settings).map(([name, value]) => `pg_catalog.set_config('${name}', '${value}', true)`);
  return run(`SELECT ${calls.join(', ')}`);
}

/** Returns the messages that run one statement. Unlike a simple query, they cannot run a second one that its text may hide. */
function run(sql: string, values = NO_VALUES, types = '\0\0'): string {
  return frame('P', `\0${PLAN_COMMENT}${sql}\0${types}`) + frame('B', `\0\0${values}\0\0`) + frame('E', '\0\0\0\0\0');
}

/** Returns the formats and the values of a Bind message with one text. */
function encodeValue(text: string): string {
  const value = Buffer.from(text).toString('latin1');
  return `\0\0\0\x01${encodeLength(value.length)}${value}`;
}

function frame(type: string, body: string): string {
  return type + encodeLength(body.length + 4) + body;
}

function encodeLength(length: number): string {
  return String.fromCharCode(length >>> 24, (length >>> 16) & 255, (length >>> 8) & 255, length & 255);
}
