// Keeps the size of the schema in the header of the database file. Other connections can read it
// there cheaply. Before a query of any table, even sqlite_master, SQLite parses the whole schema.

import type { SqlConnection } from './connection.ts';

/** Must be called in the transaction that changes the schema. */
export function recordSchemaSize(connection: SqlConnection): void {
  const sum = connection.internal('SELECT min(sum(octet_length(sql)), 0x7fffffff) FROM sqlite_master');
  const [bytes] = sum.get() as unknown as [bigint];
  connection.database.exec(`PRAGMA user_version = ${bytes}`);
}

/** Returns the bytes of all definitions, or 0 before the first change of the schema. */
export function schemaSize(connection: SqlConnection): number {
  const [bytes] = connection.internal('PRAGMA user_version').get() as unknown as [bigint];
  return Number(bytes);
}
