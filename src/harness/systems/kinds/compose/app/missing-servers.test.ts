import { expect, test } from 'vitest';
import { findFailedConnection } from './missing-servers.ts';

test.for([
  ['Error: connect ECONNREFUSED 127.0.0.1:5432', 'ECONNREFUSED'],
  ['connection to server at "localhost" (127.0.0.1), port 5432 failed: Connection refused', 'Connection refused'],
  ['Is the server running locally and accepting connections on that socket?', 'Is the server running'],
  ['could not translate host name "db" to address', 'could not translate host name'],
  ["Can't connect to local MySQL server through socket '/tmp/mysql.sock'", "Can't connect to local MySQL server"],
  ["P1001: Can't reach database server at `localhost:5432`", "Can't reach database server"],
  ['db = sqlite3.connect(path)', undefined],
  ['sqlite3.OperationalError: unable to open database file', undefined],
  ['Connection pool is ready', undefined],
] as const)('the output %s reports the failed connection %s', ([line, words]) => {
  expect(findFailedConnection(line)).toBe(words);
});
