// Hashes a database to compare replicas.

import { createHash } from 'node:crypto';
import type { Hash } from 'node:crypto';
import type { SqlConnection } from './connection.ts';
import { columnsOf, rowIdAlias } from './row-ids.ts';
import { quoteName } from './schema-check.ts';

const META = '_windtunnel_meta';

/**
 * SHA-256, in hex, of the schema, all rows with their ids, and the remembered sessions. Equal on
 * replicas that applied the same commands, however batched. Leaves out the applied index, which
 * also counts the noops of elections.
 */
export function digestOf(connection: SqlConnection): string {
  const steps = digestInSteps(connection);
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}

const ROWS_PER_STEP = 500;

/** `digestOf` with a pause after every 500 rows. Needs a transaction, to see a single state. */
export function* digestInSteps(connection: SqlConnection): Generator<void, string> {
  const hash = createHash('sha256');
  const schema = connection
    .internal('SELECT type, name, tbl_name, sql FROM sqlite_master WHERE name <> ? ORDER BY type, name')
    .all(META);
  for (const row of schema) hashRow(hash, row as unknown as unknown[]);
  const tables = connection
    .internal("SELECT name, wr FROM temp.pragma_table_list WHERE schema = 'main' AND type = 'table' ORDER BY name")
    .all();
  for (const [name, withoutRowId] of tables as unknown as [string, bigint][]) {
    // sqlite_schema was hashed above, without its root pages, which differ between replicas.
    if (name === META || name === 'sqlite_schema') continue;
    hashRow(hash, ['table', name]);
    const rowId = withoutRowId === 1n ? '' : rowIdColumn(connection, name);
    // Scans the table itself, which is in the order of its row id or primary key.
    const rows = connection.database
      .prepare(`SELECT ${rowId}* FROM ${quoteName(name)} NOT INDEXED`, { returnArrays: true, readBigInts: true })
      .iterate();
    let count = 0;
    for (const row of rows) {
      hashRow(hash, row as unknown as unknown[]);
      if (++count % ROWS_PER_STEP === 0) yield;
    }
  }
  return hash.digest('hex');
}

function rowIdColumn(connection: SqlConnection, table: string): string {
  const alias = rowIdAlias(columnsOf(connection, table));
  return alias === undefined ? '' : `${alias}, `;
}

/** Hashes each value with its storage class and length, so that 1, 1.0 and '1' differ. */
function hashRow(hash: Hash, row: readonly unknown[]): void {
  hash.update(`${row.length};`);
  for (const value of row) {
    if (value === null) hash.update('n;');
    else if (typeof value === 'bigint') hash.update(`i${value};`);
    else if (typeof value === 'number') hash.update(`f${Object.is(value, -0) ? '-0' : value};`);
    else if (typeof value === 'string') hash.update(`t${Buffer.byteLength(value)}:${value};`);
    else hash.update(`b${(value as Uint8Array).byteLength}:`).update(value as Uint8Array);
  }
}
