/** The marks that libraries leave in a login, in their first statements, or in the names of prepared statements. */
const MARKS = {
  SQLAlchemy: /select pg_catalog\.version\(\)/,
  psycopg: /_pg3_\d|SELECT t\.oid, typarray\n/,
  ioredis: /lib-name\r\n\$\d+\r\nioredis/i,
  'go-sql-driver/mysql': /Go-MySQL-Driver/,
};
const MAX_SEARCHED_BYTES = 400;

export function recogniseDrivers(message: Buffer): string[] {
  const text = message.toString('latin1', 0, MAX_SEARCHED_BYTES);
  return Object.entries(MARKS).flatMap(([name, mark]) => (mark.test(text) ? [name] : []));
}
