// A virtual database. It keeps the ids that are written, with transactions, savepoints and unique indexes.

import { type Clock, sleep } from '../../../src/runtime/clock.ts';
import type { Send, Statement } from '../model/interpreter.ts';
import { type Application, listSteps } from '../model/trial.ts';
import { type Dialect, DIALECTS, toBytes } from './dialects.ts';
import type { Connection } from './network.ts';
import { createPlanner, type Planner } from './planner.ts';

interface Session {
  /** The writes of the open transaction. */
  open: { readonly table: string; readonly id: string }[] | undefined;
  writesBeforeSavepoint: number;
}

export class VirtualDatabase {
  readonly stored: Record<string, string[]> = {};
  readonly #dialect: Dialect;
  readonly #clock: Clock;
  /** Undefined for Redis, which has no plans. */
  readonly #planner: Planner | undefined;
  readonly #uniqueTables = new Set<string>();
  readonly #requests = new Map<string, Buffer>();
  readonly #responses = new Map<Statement, Buffer>();

  constructor(application: Application, clock: Clock) {
    this.#dialect = DIALECTS[application.database];
    this.#clock = clock;
    this.#planner = application.database === 'redis' ? undefined : createPlanner(application);
    for (const { table, conflict } of listSteps(application).filter((step) => step.kind === 'write')) {
      this.stored[table] = [];
      if (conflict === 'unique-index') this.#uniqueTables.add(table);
    }
  }

  logIn(connection: Connection): Send {
    const session: Session = { open: undefined, writesBeforeSavepoint: 0 };
    for (const [request, response] of this.#dialect.login) {
      if (request !== '') connection.pass('caller', toBytes(request));
      connection.pass('member', toBytes(response));
    }
    if (this.#planner !== undefined) connection.answerQuestions(this.#planner);
    return async (text, statement) => {
      const { response } = statement;
      const request = this.#requests.get(text) ?? toBytes(this.#dialect.request(text));
      this.#requests.set(text, request);
      await connection.exchange(request, () =>
        response ? this.#read(statement, response) : this.#change(text, statement, session),
      );
      return response?.rows ?? 0;
    };
  }

  #read(statement: Statement, { rows, rowBytes, ms }: NonNullable<Statement['response']>): Promise<Buffer> | Buffer {
    const bytes = this.#responses.get(statement) ?? toBytes(this.#dialect.rows(rows, 'x'.repeat(rowBytes)));
    this.#responses.set(statement, bytes);
    return ms === 0 ? bytes : sleep(this.#clock, ms).then(() => bytes);
  }

  #change(text: string, { table }: Statement, session: Session): Buffer {
    const [verb = ''] = text.split(' ');
    const changedRows = table === undefined ? this.#control(text, session) : this.#insert(table, text, session);
    return toBytes(this.#dialect.done(verb, changedRows, session.open !== undefined));
  }

  #insert(table: string, text: string, { open }: Session): number {
    const id = /[\w-]+-\d+/.exec(text)?.[0] ?? text;
    if (this.#uniqueTables.has(table) && this.stored[table]?.includes(id)) return 0;
    if (open === undefined) this.stored[table]?.push(id);
    else open.push({ table, id });
    return 1;
  }

  #control(text: string, session: Session): number {
    const writes = session.open ?? [];
    if (text === 'BEGIN' || text === 'MULTI') session.open = [];
    if (text.startsWith('SAVEPOINT')) session.writesBeforeSavepoint = writes.length;
    if (text.startsWith('ROLLBACK TO')) writes.length = session.writesBeforeSavepoint;
    if (text === 'COMMIT' || text === 'EXEC') for (const { table, id } of writes) this.stored[table]?.push(id);
    if (['COMMIT', 'EXEC', 'ROLLBACK', 'DISCARD'].includes(text)) session.open = undefined;
    return text === 'EXEC' ? writes.length : 0;
  }
}
