// How a database would run a statement, in a form that belongs to no one database. It holds no values that the statement compares or writes.
//
// Tests have little data, and with little data a planner rightly reads whole tables. So a reader must report the best access that
// the schema allows, whatever the statistics say.

import { hash } from 'node:crypto';

export interface TableIndex {
  /** Without its schema and quotes. */
  readonly table: string;
  readonly name: string;
  /** The keys in their order. An expression stands as its text. */
  readonly columns: readonly string[];
  /** Whether the keys identify one row of the whole table. */
  readonly isUnique: boolean;
  /** The same text for two indexes of a table that differ only in their names. */
  readonly definition: string;
}

/** One use of a table. A statement may use a table several times. */
export interface TableRead {
  readonly table: string;
  /**
   * False if a condition on the first key of an index finds the rows, or if an index delivers them in order and a LIMIT ends the
   * read. A walk through a whole index, or through one whose rows a condition then filters, is a whole read.
   */
  readonly isWhole: boolean;
  /** The name of the index that finds the rows. */
  readonly index?: string | undefined;
}

/** How the rows get the order of the outermost ORDER BY. */
export interface RowOrder {
  readonly table: string;
  /** The name of the index that has the order. Absent if the database sorts. */
  readonly index?: string | undefined;
}

/** The index by which an outer join or a subquery can find the partners of one row. */
export interface JoinIndex {
  /** Identifies this use of the table within the statement. */
  readonly alias: string;
  readonly table: string;
  readonly index: string;
}

export interface StatementPlan {
  readonly reads: readonly TableRead[];
  readonly order?: RowOrder | undefined;
  /** Only PostgreSQL's plans have these. */
  readonly joins?: readonly JoinIndex[] | undefined;
  /** All indexes of the tables in `reads`, also those that the plan does not use. A primary key is an index. */
  readonly indexes: readonly TableIndex[];
}

export type PlanReading =
  | { readonly kind: 'read'; readonly plan: StatementPlan }
  | {
      readonly kind: 'unread';
      /** Can follow 'because'. It has no message of the database, which may quote a value. */
      readonly reason: string;
      /** Whether its table or its connection was gone. */
      readonly isLate?: boolean;
      /** All indexes of the tables that the statement names, if the catalogue could be read. */
      readonly indexes?: readonly TableIndex[];
    };

export interface PlannedStatement {
  /** The database: `to` of the statement's calls. */
  readonly to: string;
  /** The statement without its values: `name` of its calls. */
  readonly name: string;
  readonly reading: PlanReading;
  /** The highest LIMIT with which it was sent. Two commits are compared by it, and it is never stored. */
  readonly limit?: number | undefined;
}

/** The plans of the statements that one application has sent, by `planKey`. Statements of its tests do not belong here. */
export type PlanBook = ReadonlyMap<string, PlannedStatement>;

/** The statements whose plans are wanted: all, or those with these names. */
export type PlanOrder = 'all' | readonly string[];

/** Replaces each string of an SQL text with a name. Indexes on `data ->> 'user'` and `data ->> 'order'` then stay different. */
export function hashStrings(sql: string): string {
  return sql.replaceAll(/'(?:[^']|'')*'/g, (value) => `s${hash('sha256', value).slice(0, 12)}`);
}

export function planKey({ to, name }: Pick<PlannedStatement, 'to' | 'name'>): string {
  return `${to}\n${name}`;
}

/** Keeps for each statement the latest plan that could be read, and the highest limit. */
export function addPlans(book: Map<string, PlannedStatement>, statements: Iterable<PlannedStatement>): void {
  for (const statement of statements) {
    const key = planKey(statement);
    const earlier = book.get(key) ?? statement;
    const { reading } = statement.reading.kind === 'read' || earlier.reading.kind !== 'read' ? statement : earlier;
    const limit = (earlier.limit ?? -1) > (statement.limit ?? -1) ? earlier.limit : statement.limit;
    book.set(key, { ...statement, reading, limit });
  }
}

export function countWholeReads(reads: readonly TableRead[]): number {
  return reads.filter(({ isWhole }) => isWhole).length;
}

/** Whether two names of tables, columns or indexes are the same. A statement may spell a name in another case than the schema. */
export function isSameName(one: string, other: string): boolean {
  return one.toLowerCase() === other.toLowerCase();
}

/** Returns the plan of a text with several statements. It is read only if each of theirs is. */
export function joinPlans(readings: readonly PlanReading[]): PlanReading {
  const plans: StatementPlan[] = [];
  for (const reading of readings) {
    if (reading.kind === 'unread') return reading;
    plans.push(reading.plan);
  }
  if (plans.length === 0) return { kind: 'unread', reason: 'its text could not be split into statements' };
  const reads = plans.flatMap((each) => each.reads);
  const indexes = plans.flatMap((each) => each.indexes);
  const order = plans.find((each) => each.order !== undefined)?.order;
  const joins = plans.flatMap((each) => each.joins ?? []);
  return { kind: 'read', plan: { reads, order, joins, indexes } };
}
