// Keeps a text of each SQLite statement until its plan is wanted. The texts may have values, and stay in this process.

import { readSqlLimit } from '../../links/protocols/sql-limit.ts';
import { readSqlShape } from '../../links/protocols/sql-shape.ts';
import { SQLITE } from '../../links/call-report.ts';
import type { PlannedStatement, PlanOrder } from '../../result/plans/statement-plan.ts';
import { readSqlitePlan } from './read-plan.ts';
import { SQLITE_DIALECT } from './schema-copy.ts';
import type { StatementText } from './statement-log.ts';

/** The links have the same limit for different statements. */
const MAX_STATEMENTS = 5_000;

export class SqlitePlans {
  readonly #waiting = new Map<string, StatementText>();
  readonly #read = new Set<string>();
  /** The highest limit of each statement. */
  readonly #limits = new Map<string, number>();
  readonly #withReadLimit = new WeakSet<StatementText>();
  #order: PlanOrder | undefined;

  add(name: string, text: StatementText): void {
    if (this.#hasRaisedLimit(name, text)) this.#read.delete(name);
    if (this.#read.has(name) || this.#read.size + this.#waiting.size >= MAX_STATEMENTS) return;
    // A run that failed has no schema, and must not replace one that has.
    if (text.schema === undefined && this.#waiting.has(name)) return;
    if (this.#waiting.has(name) || readSqlShape(name).findsRows) this.#waiting.set(name, text);
  }

  take(order: PlanOrder | undefined): PlannedStatement[] {
    // The statements before the order may be those of migrations, which had older schemas.
    if (order === 'all' && this.#order !== 'all') this.#waiting.clear();
    this.#order = order;
    const wanted = [...this.#waiting].filter(([name]) => order === 'all' || order?.includes(name));
    return wanted.map(([name, text]) => {
      const reading = readSqlitePlan(text);
      this.#waiting.delete(name);
      // A statement that has failed had no schema, and gets another chance.
      if (text.schema !== undefined) this.#read.add(name);
      return { to: SQLITE, name, reading, limit: this.#limits.get(name) };
    });
  }

  #hasRaisedLimit(name: string, text: StatementText): boolean {
    if (this.#withReadLimit.has(text) || this.#limits.size >= MAX_STATEMENTS) return false;
    this.#withReadLimit.add(text);
    const limit = readSqlLimit(text.sql, SQLITE_DIALECT);
    if (limit === undefined || limit <= (this.#limits.get(name) ?? -1)) return false;
    this.#limits.set(name, limit);
    return true;
  }
}
