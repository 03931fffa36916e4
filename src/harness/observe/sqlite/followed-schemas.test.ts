// The agents learn the schema without a statement on the application's connection. SQLite's own plan on that connection is the
// right answer.

import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { attempt } from '../../../runtime/attempt.ts';
import { runProgramSync } from '../../../runtime/program.ts';
import { makeTemporaryFolder } from '../../../runtime/temporary-folder.ts';
import { runCounted } from './testing/counted-program.ts';

const hasPython = attempt(() => runProgramSync(['python3', '--version'])) !== undefined;

function makeFile() {
  const folder = makeTemporaryFolder('schemas');
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return join(folder, 'a file?.db');
}

const TABLE = 'CREATE TABLE notes (id INTEGER PRIMARY KEY, owner)';
const INDEX = 'CREATE INDEX by_owner ON notes (owner)';
const DROP = 'DROP INDEX by_owner';
/** Each 'ask' stands for a new query by the owner. */
const STEPS = [
  [TABLE, 'ask', INDEX, 'ask'],
  ['BEGIN', DROP, 'ask', 'ROLLBACK', 'ask'],
  ['BEGIN', 'SAVEPOINT one', DROP, 'ask', 'ROLLBACK TO one', 'ask', DROP, 'COMMIT', 'ask'],
  ['ALTER TABLE notes RENAME TO old', `-- Remade; with an index.\n${TABLE}`, INDEX, 'DROP TABLE old', 'ask'],
]
  .flat()
  .map((step, at) => (step === 'ask' ? `SELECT id AS ask${at} FROM notes WHERE owner = 1` : step));

const PRINT_PLANS = {
  node: `const db = new (require('node:sqlite').DatabaseSync)(process.argv[1]);
for (const sql of JSON.parse(process.argv[2])) {
  db.prepare(sql).all();
  if (sql.startsWith('SELECT')) console.log(db.prepare('EXPLAIN QUERY PLAN ' + sql).get().detail.startsWith('SCAN'));
}`,
  python: `import json, sqlite3, sys
db = sqlite3.connect(sys.argv[1], isolation_level=None, cached_statements=0)
for sql in json.loads(sys.argv[2]):
    db.execute(sql).fetchall()
    if sql.startswith('SELECT'): print(json.dumps(db.execute('EXPLAIN QUERY PLAN ' + sql).fetchone()[3].startswith('SCAN')))`,
};

/** Prints what its authorizer is asked, and whether another process finds its locks after a new statement. */
const PRINT_TRACES = {
  node: `const db = new (require('node:sqlite').DatabaseSync)(process.argv[1]);
db.exec('${TABLE}; BEGIN EXCLUSIVE');
db.setAuthorizer((...asked) => (console.log(...asked), 0));
db.prepare('SELECT id FROM notes').all();
const write = "new (require('node:sqlite').DatabaseSync)(process.argv[1]).exec('BEGIN IMMEDIATE')";
console.log(/database is locked/.exec(require('child_process').spawnSync(process.execPath, ['-e', write, process.argv[1]]).stderr)?.[0]);`,
  python: `import re, sqlite3, subprocess, sys
db = sqlite3.connect(sys.argv[1], isolation_level=None)
db.executescript('${TABLE}; BEGIN EXCLUSIVE')
db.set_authorizer(lambda *asked: print(*asked) or 0)
db.execute('SELECT id FROM notes').fetchall()
write = "import sqlite3, sys; sqlite3.connect(sys.argv[1], timeout=0).execute('BEGIN IMMEDIATE')"
print(re.findall('database is locked', subprocess.run([sys.executable, '-c', write, sys.argv[1]], capture_output=True, text=True).stderr))`,
};

describe.for([
  ['node', [process.execPath, '-e']],
  ['python', ['python3', '-c']],
] as const)('%s', ([runtime, program]) => {
  const options = { tags: 'heavy', skip: runtime === 'python' && !hasPython };

  test.for(['memory', 'DELETE', 'WAL'])('the plans follow each change of the schema: %s', options, async (mode) => {
    const steps = mode === 'memory' ? STEPS : [`PRAGMA journal_mode = ${mode}`, ...STEPS];
    const place = mode === 'memory' ? ':memory:' : makeFile();
    const { output, sqlite } = runCounted([...program, PRINT_PLANS[runtime], place, JSON.stringify(steps)]);
    const names = STEPS.filter((step) => step.startsWith('SELECT')).map((step) => step.replace(/1$/, '?'));
    const { plans } = await sqlite.take({ plans: names });
    expect(output).toBe('true\nfalse\ntrue\nfalse\ntrue\nfalse\ntrue\nfalse\n');
    expect(plans.map(({ reading }) => `${reading.plan?.reads[0].isWhole ?? reading.reason}\n`).join('')).toBe(output);
  });

  test('the connection sees no statement of ours, and keeps its locks', options, () => {
    const byHand = runProgramSync([...program, PRINT_TRACES[runtime], makeFile()]);
    expect(byHand).toContain('database is locked');
    expect(runCounted([...program, PRINT_TRACES[runtime], makeFile()]).output).toBe(byHand);
  });
});
