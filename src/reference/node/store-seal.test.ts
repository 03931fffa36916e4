import { appendFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { breakSeal, condemnStore, problemOfStore, sealStore } from './store-seal.ts';

let folder: string;
let path: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'windtunnel-seal-'));
  path = join(folder, 'store.db');
  writeFileSync(path, Buffer.alloc(3_000_000, 'page'));
});
afterEach(() => rmSync(folder, { recursive: true }));

test('a store that is as it was left has no problem, and neither has one that was never sealed', async () => {
  expect(await problemOfStore(path, 7)).toBeUndefined();
  await sealStore(path, 7);
  expect(await problemOfStore(path, 7)).toBeUndefined();
});

test.each([
  ['a changed byte', () => writeFileSync(path, readFileSync(path).fill('x', 2_500_000, 2_500_001))],
  ['a missing end', () => writeFileSync(path, readFileSync(path).subarray(1))],
  ['a write-ahead log that was not there', () => appendFileSync(`${path}-wal`, 'frame')],
  ['no file at all', () => rmSync(path)],
])('%s is noticed', async (_name, damage) => {
  await sealStore(path, 7);
  damage();
  expect(await problemOfStore(path, 7)).toContain('entry 7');
});

test('a seal holds until it is broken: what is written afterwards is no damage', async () => {
  await sealStore(path, 7);
  await breakSeal(path);
  appendFileSync(path, 'more');
  expect(await problemOfStore(path, 7)).toBeUndefined();
});

test('a store that is ahead of its log stays: it holds what the log has lost', async () => {
  await sealStore(path, 8);
  appendFileSync(path, 'more');
  expect(await problemOfStore(path, 7)).toBeUndefined();
});

test('a condemned store has the problem that it was condemned for', async () => {
  await condemnStore(path, 'it differed');
  expect(await problemOfStore(path, 7)).toBe('it differed');
});

test.each(['', '{"appliedIndex":7,"chec', 'null', '7', '{}', '{"appliedIndex":7}'])(
  'the damaged seal %j is named with the remedy',
  async (text) => {
    const seal = join(folder, 'store-seal.json');
    writeFileSync(seal, text);
    await expect(problemOfStore(path, 7)).rejects.toThrow(
      `${seal} is damaged, or was not written by windtunnel. Delete that file`,
    );
  },
);
