// Answers the questions for plans as the real databases do with a test's data: they read the table whole, and list its indexes.

import { my, pg } from '../../../src/harness/links/protocols/testing/messages.ts';
import { listIndexes } from '../model/statements.ts';
import type { Application } from '../model/trial.ts';

/** Returns the server's reply to some whole messages. */
export type Planner = (request: string) => string;

const CONDITION = /FROM ["`](\w+)["`].* WHERE (id >|label =|lower\(label\) =)/;

export function createPlanner(application: Application): Planner {
  return application.database === 'mysql' ? createMysqlPlanner(application) : createPostgresPlanner(application);
}

function createPostgresPlanner(application: Application): Planner {
  let table = '';
  let condition = '';
  const toRow = (value: object): string => pg.rows(1, JSON.stringify(value));
  const answer = (type: string, body: string): string => {
    if (type === 'S') return pg.ready();
    if (type !== 'P') return '';
    if (CONDITION.test(body)) [, table = '', condition = ''] = CONDITION.exec(body) ?? [];
    const filter = `(${condition.replace(/id|label/, (column) => `${table}.${column}`)} 1)`;
    if (body.includes('EXPLAIN'))
      return toRow([
        { Plan: { 'Node Type': 'Seq Scan', 'Relation Name': table, Schema: 'public', Alias: table, Filter: filter } },
      ]);
    if (!body.includes('pg_index')) return '';
    const rows = listIndexes(application, table).map(({ name, column }) =>
      toRow({ table, name, columns: [column], isUnique: column === 'id', definition: `INDEX USING btree (${column})` }),
    );
    return rows.join('');
  };
  return (request) => {
    let reply = '';
    for (let at = 0; at < request.length;) {
      const end = at + 1 + Buffer.from(request.slice(at + 1, at + 5), 'latin1').readInt32BE();
      reply += answer(request.charAt(at), request.slice(at + 5, end));
      at = end;
    }
    return reply;
  };
}

function createMysqlPlanner(application: Application): Planner {
  const encode = (values: readonly string[]): string => values.map((text) => String.fromCharCode(text.length) + text).join('');
  const toResult = (names: readonly string[], rows: readonly (readonly string[])[]): string => {
    const columns = names.map((name) => `${encode(['def', '', '', '', name, name])}\x0c!\0\0\0\0\0\xfd\0\0\0\0\0`);
    return my.packets(1, String.fromCharCode(names.length), ...columns, my.eof(), ...rows.map(encode), my.eof());
  };
  return (request) => {
    const [, shown] = /SHOW INDEX FROM `(\w+)`/.exec(request) ?? [];
    if (shown !== undefined) {
      const keys = listIndexes(application, shown).map(({ name, column }) => [
        name,
        column,
        column === 'id' ? '0' : '1',
        'BTREE',
      ]);
      return toResult(['Key_name', 'Column_name', 'Non_unique', 'Index_type'], keys);
    }
    const [, table, condition = ''] = CONDITION.exec(request) ?? [];
    if (table === undefined) return toResult(['name'], []);
    const possible = listIndexes(application, table).filter(({ column }) => condition.startsWith(column));
    return toResult(
      ['id', 'select_type', 'table', 'type', 'possible_keys'],
      [['1', 'SIMPLE', table, 'ALL', possible[0]?.name ?? '']],
    );
  };
}
