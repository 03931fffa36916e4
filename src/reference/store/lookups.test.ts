import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import type { SqlValue } from './bytes.ts';
import { encodeCommand } from './command.ts';
import { Lookups } from './lookups.ts';
import type { StatementOutcome } from './outcome.ts';
import { StateMachine } from './state-machine.ts';

let folder: string;
let machine: StateMachine;
let lookups: Lookups;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'windtunnel-lookups-'));
  machine = new StateMachine({ path: join(folder, 'store.db') });
  lookups = new Lookups(join(folder, 'store.db'));
  write(`create table t (k integer primary key, name text, team, v); create unique index names on t (name);
    create index teams on t (team);
    insert into t values (1, 'a', 7, 9007199254740993), (2, 'b', 7, x'0102'), (3, 'c', 7, zeroblob(70000));
    create table pairs (a, b, v real default 1, primary key (a, b)) without rowid; insert into pairs values (1, 'x', 2.5);
    create table links (a, b, primary key (a, b));
    create table made (k integer primary key, v as (k || k)); insert into made values (1);
    create view shown as select k, v from t`);
});

afterEach(() => {
  lookups.close();
  machine.close();
  rmSync(folder, { recursive: true });
});

function write(sql: string): void {
  const data = encodeCommand({ clientId: '', sequence: 0, oldestPending: 0, sql, params: [] });
  expect(machine.apply([{ index: machine.appliedIndex + 1, data }])).toMatchObject([{ ok: true }]);
}

function lookUp(sql: string, ...params: SqlValue[]) {
  let outcome: StatementOutcome | undefined;
  lookups.together((run) => (outcome = run(sql, params)));
  return outcome;
}

test.each<[string, ...SqlValue[]]>([
  ['select v from t where k = ?', 1],
  ['select v from t where k = ?', 99],
  ['select v from t where k = ?', null],
  ['SELECT * FROM T WHERE k=2;'],
  ['select k, v from t where name = ?', 'b'],
  ["select v from t where name = 'a' and team = 8"],
  ['select v from t where k = ?2 and name = ?1', 'a', 1],
])('%s runs here, with the answer of a reader', (sql, ...params) => {
  expect(lookUp(sql, ...params)).toEqual({ ...machine.query(sql, params), ok: true });
});

test.each([
  ['a scan', 'select k from t where v = 1'],
  ['an index that is not unique', 'select k from t where team = 7'],
  ['a part of a key', 'select a from links where a = 1'],
  ['a table without rowid', "select v from pairs where a = 1 and b = 'x'"],
  ['a function', 'select hex(v) from t where k = 1'],
  ['a function without brackets', 'select current_time from t where k = 1'],
  ['a view', 'select v from shown where k = 1'],
  ['a generated column', 'select v from made where k = 1'],
  ['a large value', 'select v from t where k = 3'],
  ['a second statement', 'select v from t where k = 1; select 2'],
  ['a missing parameter', 'select v from t where k = ?'],
  ['a missing column', 'select w from t where k = 1'],
  ['a table of ours', 'select format from _windtunnel_meta where id = 1'],
])('%s is left to a reader', (_, sql) => {
  expect(lookUp(sql)).toBeUndefined();
  expect(lookUp('select v from t where k = 1')).toMatchObject({ ok: true });
});

test('a known lookup follows the data and the schema', () => {
  const sql = "select * from t where name = 'a'";
  for (const change of ['update t set v = 1', 'update t set v = 2', 'alter table t add column w']) {
    write(change);
    expect(lookUp(sql)).toEqual(machine.query(sql, []));
  }
  write('drop index names');
  expect(lookUp(sql)).toBeUndefined();
  write('create unique index names on t (name)');
  expect(lookUp(sql)).toMatchObject({ ok: true });
});

test('a closed database, which a snapshot may have replaced, answers nothing', () => {
  expect(lookUp('select v from t where k = 1')).toMatchObject({ ok: true });
  lookups.close();
  expect(lookUp('select v from t where k = 1')).toBeUndefined();
});

test('all reads are left to the readers while the schema is large', () => {
  const sql = 'select v from t where k = 1';
  expect(lookUp(sql)).toMatchObject({ ok: true });
  for (const name of ['a', 'b']) write(`create view ${name} as select '${'x'.repeat(40_000)}'`);
  expect(lookUp(sql)).toBeUndefined();
  expect(lookUp(sql)).toBeUndefined();
  write('drop view a');
  expect(lookUp(sql)).toMatchObject({ ok: true });
});
