// The agents in real processes. Python's own trace and SQLite's own results are the right answers.

import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { attempt } from '../../../runtime/attempt.ts';
import { runProgramSync } from '../../../runtime/program.ts';
import type { ObservedCall } from '../../links/call-report.ts';
import { NO_LIMIT } from '../../links/protocols/sql-limit.ts';
import { runCounted } from './testing/counted-program.ts';

const hasPython = attempt(() => runProgramSync(['python3', '--version'])) !== undefined;

function summarise({ name, role, rows, affectedRows, error, fate }: ObservedCall): string {
  const facts = Object.entries({ role, rows, affectedRows, fate, failed: error && true }).filter(
    ([, value]) => value !== undefined,
  );
  return [name, ...facts.map(([fact, value]) => `${fact}=${value}`)].join(' | ');
}

function inOrder(calls: readonly ObservedCall[]): string[] {
  return calls.toSorted((a, b) => a.startMs - b.startMs).map(summarise);
}

const NODE = `
const db = new (require('node:sqlite').DatabaseSync)(':memory:');
db.exec('CREATE TABLE notes (id INTEGER PRIMARY KEY, title)');
db.exec('BEGIN');
const insert = db.prepare('INSERT INTO notes VALUES (?, ?)');
for (const id of [1, 2]) insert.run(id, 'hunter2');
db.exec('COMMIT');
try { insert.run(1, 'again'); } catch (error) { console.log(error.message); }
try { db.prepare('SELECT a FROM missing'); } catch {}
console.log(db.prepare("SELECT id FROM notes WHERE title <> 'literal'").all().length);
db.prepare('SELECT id FROM notes WHERE id = :id').get({ id: 9 });
console.log([...db.prepare('SELECT title FROM notes').iterate()].length);
for (const _ of db.prepare('SELECT * FROM notes').iterate()) break;
db.createTagStore().all\`SELECT title FROM notes WHERE id > \${1}\`;
db.prepare('PRAGMA foreign_keys').get();`;

test('Node logs each statement with its rows, and no parameter', async () => {
  const { output, folder, sqlite } = runCounted([process.execPath, '-e', NODE]);
  expect(output).toBe('UNIQUE constraint failed: notes.id\n2\n2\n');
  const { calls, edges } = await sqlite.take();
  expect(inOrder(calls)).toEqual([
    'CREATE TABLE notes (id INTEGER PRIMARY KEY, title)',
    'BEGIN | role=control',
    'INSERT INTO notes VALUES (?) | affectedRows=1',
    'INSERT INTO notes VALUES (?) | affectedRows=1',
    'COMMIT | role=control | fate=committed',
    'INSERT INTO notes VALUES (?) | failed=true',
    'SELECT a FROM missing | failed=true',
    'SELECT id FROM notes WHERE title <> ? | rows=2',
    'SELECT id FROM notes WHERE id = ? | rows=0',
    'SELECT title FROM notes | rows=2',
    'SELECT * FROM notes | rows=1',
    'SELECT title FROM notes WHERE id > ? | rows=1',
    'PRAGMA foreign_keys | role=control | rows=1',
  ]);
  expect(edges).toMatchObject([{ from: 'app', to: 'sqlite' }]);
  const [log, ...others] = readdirSync(folder).filter((name) => /\.(sql|state)$/.test(name));
  expect(others).toEqual([]);
  expect(readFileSync(join(folder, log ?? ''), 'utf8')).not.toContain('hunter2');
});

const CREATE = 'CREATE TABLE notes (id INTEGER PRIMARY KEY, title)';
const PAGE = "SELECT id FROM notes WHERE title <> '?' AND id > ? LIMIT ? OFFSET ?";
const NAMED_PAGE = 'SELECT title FROM notes WHERE id > :id LIMIT :size';

async function readLimits(command: string[]) {
  const { sqlite, folder } = runCounted(command);
  const { plans } = await sqlite.take({ plans: [PAGE.replace("'?'", '?'), 'SELECT title FROM notes WHERE id > ? LIMIT -?'] });
  const [log] = readdirSync(folder).filter((name) => name.endsWith('.sql'));
  expect(readFileSync(join(folder, log), 'utf8')).not.toMatch(/> 4711|OFFSET 4712/);
  return plans.map(({ limit }) => limit);
}

test('Node logs the value of a LIMIT', async () => {
  const program = `const db = new (require('node:sqlite').DatabaseSync)(':memory:');
    db.exec('${CREATE}');
    for (const size of [10, 70, 20]) db.prepare("${PAGE}").all(4711, size, 4712);
    db.prepare('${NAMED_PAGE}').all({ id: 4711, size: -1 });`;
  expect(await readLimits([process.execPath, '-e', program])).toEqual([70, NO_LIMIT]);
});

test('agents that only profile log nothing', () => {
  const { folder } = runCounted([process.execPath, '-e', NODE], 'profile');
  expect(readdirSync(folder).filter((name) => name.endsWith('.sql'))).toEqual([]);
});

const PYTHON = `
import os, sqlite3
class Own(sqlite3.Cursor):
    def execute(self, query, parameters=()):
        return super().execute(query.replace('%s', '?'), parameters)
db = sqlite3.connect(':memory:')
db.row_factory = sqlite3.Row
db.set_trace_callback(print)
db.executescript('CREATE TABLE notes (id INTEGER PRIMARY KEY, title)')
with db:
    db.executemany('INSERT INTO notes VALUES (?, ?)', [(id, 'note') for id in range(5)])
try:
    db.execute("INSERT INTO notes VALUES (1, 'again')")
except sqlite3.IntegrityError:
    db.rollback()
print([row['id'] for row in db.execute('SELECT id FROM notes')])
print(len(db.cursor(factory=Own).execute('SELECT title FROM notes WHERE id > %s', [2]).fetchall()))
kept = db.execute('SELECT * FROM notes')
print(len(kept.fetchmany(3)), type(db), type(kept), flush=True)
if os.fork() == 0:
    db.execute('SELECT id FROM notes WHERE id = 1').fetchone()
    os._exit(0)
os.wait()
os._exit(0)`;

describe.skipIf(!hasPython)('Python', () => {
  test("logs each statement with its rows, and the application's own trace stays as it was", { tags: 'heavy' }, async () => {
    const { output, sqlite } = runCounted(['python3', '-uc', PYTHON]);
    expect(output).toBe(runProgramSync(['python3', '-uc', PYTHON]));
    expect(inOrder((await sqlite.take()).calls)).toEqual([
      'CREATE TABLE notes (id INTEGER PRIMARY KEY, title)',
      'INSERT INTO notes VALUES (?) | affectedRows=5',
      'COMMIT | role=control | fate=committed',
      'INSERT INTO notes VALUES (?) | failed=true',
      'ROLLBACK | role=control | fate=undone',
      'SELECT id FROM notes | rows=5',
      'SELECT title FROM notes WHERE id > ? | rows=2',
      'SELECT * FROM notes | rows=3',
      'SELECT id FROM notes WHERE id = ? | rows=1',
    ]);
  });

  test('logs the value of a LIMIT', async () => {
    const program = `import sqlite3
db = sqlite3.connect(':memory:')
db.execute('${CREATE}')
for size in [10, 70, 20]: db.execute("${PAGE}", (4711, size, 4712)).fetchall()
db.execute('${NAMED_PAGE}', {'id': 4711, 'size': -1}).fetchall()`;
    expect(await readLimits(['python3', '-c', program])).toEqual([70, NO_LIMIT]);
  });

  test('names another driver only if that is installed', async () => {
    const program = `
import sys, tempfile
try: import pysqlite3
except ImportError: print('_sqlite3' in sys.modules)
with tempfile.TemporaryDirectory() as folder:
    open(folder + '/apsw.py', 'w').close()
    sys.path.insert(0, folder)
    import apsw`;
    const { output, sqlite } = runCounted(['python3', '-Bc', program]);
    expect(output).toBe('False\n');
    await sqlite.take();
    expect(sqlite.gaps).toEqual([
      { service: 'sqlite', reason: expect.stringContaining('app uses SQLite through the driver apsw') },
    ]);
  });
});
