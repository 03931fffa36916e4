import { expect, test } from 'vitest';
import { fingerprint, FingerprintTable, tableMemory } from './fingerprint-table.ts';

function tableOf(secrets: readonly string[], buckets = 256): FingerprintTable {
  const table = new FingerprintTable(tableMemory(buckets));
  for (const secret of secrets) fingerprint(secret, table.add);
  return table;
}

const LONG = `eyJhbGci.${'a1B2'.repeat(100)}.end`;

test.each([
  ['tree, street, trees, "tree"', '***, street, trees, "***"'],
  ['password12 password123 password1234', '*** *** password1234'],
  [`a=${LONG};b=${LONG.slice(0, -1)}`, `a=***;b=${LONG.slice(0, -1)}`],
  ['x!bang!y x=!bang! y', 'x!bang!y x=*** y'],
  [
    'a%3Dtree%26b \\ntree \\u003dtree \u001B[33mtree\u001B[0m 密码tree',
    'a%3D***%26b \\n*** \\u003d*** \u001B[33m***\u001B[0m 密码***',
  ],
  [`bad ${LONG.slice(0, 50)}… (cut), ${LONG.slice(0, 10)}...`, 'bad ***… (cut), ***...'],
  ['password is being checked...', 'password is being checked...'],
  ['2026-01-01 port 2026: wrong PIN 2026', '2026-01-01 port 2026: wrong PIN ***'],
  ['red tree top', '***'],
])('%j', (text, hidden) => {
  const table = tableOf(['tree', 'password12', 'password123', LONG, '!bang!', '2026', 'red tree', 'tree top']);
  expect(table.replace(text, '***')).toBe(hidden);
});

test('a full table keeps the first and the latest secrets, and hides nothing else', () => {
  const secrets = Array.from({ length: 20_000 }, (_, at) => `session-${at}`);
  const table = tableOf(secrets);
  const shown = (texts: readonly string[]) => texts.filter((text) => table.replace(text, '***') !== '***');
  expect(shown([...secrets.slice(0, 200), ...secrets.slice(-200)])).toEqual([]);
  expect(shown(secrets.map((secret) => `${secret}x`))).toHaveLength(secrets.length);
});
