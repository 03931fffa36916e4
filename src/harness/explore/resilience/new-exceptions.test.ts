import { expect, test } from 'vitest';
import { NewExceptions } from './new-exceptions.ts';

test('an exception that another one wraps gets no note of its own', () => {
  const lines = [
    'psycopg2.OperationalError: Connection refused',
    'sqlalchemy.exc.OperationalError: (psycopg2.OperationalError) Connection refused',
    'psycopg2.OperationalError: server closed the connection',
  ];
  const logPatterns = lines.map((line) => ({
    member: 'app',
    pattern: line,
    level: 'error',
    example: `  File "db.py", line 1\n${line}`,
    countBefore: 0,
    firstMs: 5,
  }));
  const exceptions = new NewExceptions([]);
  exceptions.add({
    row: { from: 'app', to: 'db', failure: { name: 'restart' } },
    result: { logPatterns },
    fault: { startMs: 0 },
  });
  expect(exceptions.describe().map((note) => note.split(' logged: ')[1])).toEqual(lines.slice(1));
});
