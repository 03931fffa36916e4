// Compares the weights of random writes with the instructions that SQLite counts when it runs them.

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { expect, onTestFinished, test } from 'vitest';
import { attempt } from '../../runtime/attempt.ts';
import { Random } from '../../runtime/random.ts';
import { MAX_LIGHT_STEPS, Scales } from './scales.ts';
import { parseScript } from './sql-text.ts';
import { costlySchema, costlySql } from './testing/costly-sql.ts';

const SEED = Number(process.env['STORE_SEED'] ?? 1);
const WRITES = 1_000 * Number(process.env['STORE_SEEDS'] ?? 1);

/** Runs a script up to its first failure or until it has taken too many steps, and undoes it. */
function countSteps(database: DatabaseSync, sql: string): number {
  let steps = 0;
  database.exec('begin');
  for (const { text } of parseScript(sql).statements) {
    const statement = attempt(() => database.prepare(text));
    if (statement === undefined) break;
    const rows = attempt(() => statement.all());
    steps += (statement as unknown as { stat(counter: 'vmStep'): number }).stat('vmStep');
    if (rows === undefined || steps > MAX_LIGHT_STEPS) break;
  }
  database.exec('rollback');
  return steps;
}

test(`no random write that skips the trial run takes more steps than the limit (seed ${SEED})`, { tags: 'heavy' }, () => {
  const folder = mkdtempSync(join(tmpdir(), 'windtunnel-steps-'));
  const path = join(folder, 'state.db');
  const database = new DatabaseSync(path);
  // One pass over a table is beyond the limit.
  database.exec(`pragma journal_mode = wal; begin; ${costlySchema(MAX_LIGHT_STEPS)}; commit`);
  const scales = new Scales(path);
  onTestFinished(() => {
    scales.close();
    database.close();
    rmSync(folder, { recursive: true });
  });
  const random = new Random(SEED);
  const writes = Array.from({ length: WRITES }, () => costlySql(random));
  const light = writes.filter((sql) => scales.weigh(sql) === 'light').map((sql) => ({ sql, steps: countSteps(database, sql) }));
  expect(light.filter(({ steps }) => steps > MAX_LIGHT_STEPS)).toEqual([]);
  expect(light.filter(({ steps }) => steps > 0).length).toBeGreaterThan(WRITES / 10);
});
