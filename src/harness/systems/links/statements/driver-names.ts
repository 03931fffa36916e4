/** The marks that drivers leave in a login, or in the names of their prepared statements. */
const MARKS: Readonly<Record<string, readonly string[]>> = {
  asyncpg: ['__asyncpg_'],
  pgx: ['stmtcache_'],
  psycopg: ['_pg3_'],
  ioredis: ['\r\nioredis'],
  'redis-py': ['\r\nredis-py'],
  'go-redis': ['\r\ngo-redis'],
};
const MAX_SEARCHED_BYTES = 100;

export function recogniseDriver(message: Buffer): string | undefined {
  const text = message.toString('latin1', 0, MAX_SEARCHED_BYTES);
  return Object.entries(MARKS).find(([, marks]) => marks.some((mark) => text.includes(mark)))?.[0];
}
