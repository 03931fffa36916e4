// The client interface of the `transactions` workload, and a ready-made client for SQL databases.

import { inspect } from 'node:util';
import { deferred } from '../../../runtime/deferred.ts';
import { aFunction, matching, oneOf, options, problemsOf, ScenarioError } from '../../options/options.ts';
import type { ClientLife } from './client.ts';

/** Reads the list `key`, or adds `value` at its end. */
export type TransactionStep =
  | { readonly type: 'read'; readonly key: string }
  | { readonly type: 'append'; readonly key: string; readonly value: number };

export interface TransactionsClient {
  /**
   * Does the steps in order, in one transaction. A `TransactionStep` is `{ type: 'read', key }` or
   * `{ type: 'append', key, value }`, where `key` is a string that names a list, and `value` is the
   * number to add at its end. Resolves with a result for each step: the list for a read, anything
   * for an append. Resolves with false if the system aborted the transaction.
   */
  transact(steps: readonly TransactionStep[]): Promise<readonly unknown[] | false>;
}

export interface SqlTransactionsOptions {
  /** SQL dialect. Use 'postgres' for compatible databases too, and 'mysql' for MariaDB. */
  readonly dialect: 'postgres' | 'mysql';
  /** Isolation level of each transaction. Default 'serializable'. */
  readonly isolation?: 'read uncommitted' | 'read committed' | 'repeatable read' | 'serializable';
  /**
   * Runs one statement, always on the same connection: not on a pool. Resolves with the rows, or
   * with what `query` of pg, mysql2, mariadb or postgres resolves with.
   */
  readonly execute: (statement: string) => PromiseLike<unknown>;
  /** Closes the connection. */
  readonly close?: () => unknown;
  /** Name of the table, which is created unless it exists. Default 'windtunnel_lists'. */
  readonly table?: string;
}

const schema = deferred(() =>
  options({
    dialect: oneOf('postgres', 'mysql'),
    isolation: oneOf('read uncommitted', 'read committed', 'repeatable read', 'serializable').default('serializable'),
    execute: aFunction<SqlTransactionsOptions['execute']>(),
    close: aFunction<() => unknown>().optional(),
    table: matching(/^([a-z_]\w*\.)?[a-z_]\w*$/i, "a plain name such as 'lists' or 'test.lists'").default('windtunnel_lists'),
  }),
);

/** The statements of each dialect. A list is stored as one row, whose text has a space before each element. */
const DIALECTS = {
  postgres: {
    begin: (isolation: string) => [`begin isolation level ${isolation}`],
    append: (element: string) => `on conflict (name) do update set elements = list.elements || ${element}`,
    alias: ' as list',
  },
  mysql: {
    begin: (isolation: string) => [`set transaction isolation level ${isolation}`, 'start transaction'],
    append: (element: string) => `on duplicate key update elements = concat(elements, ${element})`,
    alias: '',
  },
} as const;

/**
 * Makes a client for the workload `transactions` from one connection to an SQL database.
 * @throws ScenarioError for a bad option
 * @example
 * ```ts
 * import { sqlTransactions } from '@windtunnel/harness/scenario';
 * declare const connection: { query(sql: string): Promise<unknown>; end(): Promise<void> };
 * const client = sqlTransactions({
 *   dialect: 'postgres',
 *   isolation: 'read committed',
 *   execute: (statement) => connection.query(statement),
 *   close: () => connection.end(),
 * });
 * ```
 */
export function sqlTransactions(given: SqlTransactionsOptions): TransactionsClient & ClientLife {
  const parsed = schema.safeParse(given, { reportInput: true });
  if (!parsed.success) throw new ScenarioError(problemsOf(parsed.error, 'sqlTransactions'));
  const { dialect, isolation, execute, close, table } = parsed.data;
  const { begin, append, alias } = DIALECTS[dialect];
  const run = async (step: TransactionStep): Promise<unknown> => {
    const name = literal(step.key);
    if (step.type === 'read') return listIn(await execute(`select elements from ${table} where name = ${name}`));
    const element = literal(` ${step.value}`);
    await execute(`insert into ${table}${alias} (name, elements) values (${name}, ${element}) ${append(element)}`);
    return undefined;
  };
  return {
    setup: async () => execute(`create table if not exists ${table} (name varchar(100) primary key, elements text not null)`),
    async transact(steps) {
      const results: unknown[] = [];
      let isCommitSent = false;
      try {
        for (const statement of begin(isolation)) await execute(statement);
        for (const step of steps) results.push(await run(step));
        isCommitSent = true;
        await execute('commit');
        return results;
      } catch (error) {
        if (isCommitSent && !isConflict(error)) throw error;
        try {
          await execute('rollback');
        } catch {
          // The connection is broken. Throw the transaction's original error, which says why.
          throw error;
        }
        if (isConflict(error)) return false;
        throw error instanceof Error ? Object.assign(error, { maybeApplied: false }) : error;
      }
    },
    ...(close !== undefined && { close }),
  };
}

/** Quotes text for SQL. The dialects escape differently, so text that would need escaping is rejected. */
function literal(text: string): string {
  if (/^[\w .:-]*$/.test(text)) return `'${text}'`;
  throw new TypeError(`a key must consist of letters, digits and '-', not ${inspect(text)}`);
}

/** Extracts the list from a result with one row and one column, in any of the database libraries' row formats. */
function listIn(result: unknown): string[] {
  let found = (result as { readonly rows?: unknown } | null | undefined)?.rows ?? result;
  if (Array.isArray(found)) {
    while (Array.isArray(found)) found = found[0];
    if (found === undefined) return [];
    const text: unknown =
      typeof found === 'object' && found !== null && !Buffer.isBuffer(found) ? Object.values(found)[0] : found;
    if (typeof text === 'string' || Buffer.isBuffer(text)) return text.toString().split(' ').filter(Boolean);
  }
  throw new TypeError(`execute must resolve with the rows of a select, not ${inspect(result, { depth: 2 })}`);
}

/**
 * SQLSTATE codes of a serialization failure and of a PostgreSQL deadlock. 40003 is left out, because it means that the
 * transaction's outcome is unknown.
 */
const CONFLICT_STATES: ReadonlySet<unknown> = new Set(['40001', '40P01']);
/** Error numbers of MySQL's deadlock and of MariaDB's "record has changed since last read". */
const CONFLICT_NUMBERS: ReadonlySet<unknown> = new Set([1213, 1020]);

/** Whether the database rolled the transaction back, because of a conflict with another transaction. */
export function isConflict(error: unknown): boolean {
  const { code, sqlState, errno } = (error ?? {}) as Partial<Record<'code' | 'sqlState' | 'errno', unknown>>;
  return CONFLICT_STATES.has(code) || CONFLICT_STATES.has(sqlState) || CONFLICT_NUMBERS.has(errno);
}
