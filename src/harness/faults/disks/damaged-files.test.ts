import { linkSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { Random } from '../../../runtime/random.ts';
import { type Damage, damageFiles } from './damaged-files.ts';

function folderWith(files: Record<string, Buffer | string>): string {
  const folder = mkdtempSync(join(tmpdir(), 'windtunnel-damage-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), content);
  }
  return folder;
}

const damage = (folder: string, wanted: Partial<Damage>, seed = 1) =>
  damageFiles(folder, { files: '*', count: 1, damage: 'flip', bytes: 1, ...wanted }, new Random(seed));

/** 6,000 bytes of data between preallocated zeros. */
const LOG = Buffer.concat([Buffer.alloc(1_100_000), Buffer.alloc(6_000, 0xff), Buffer.alloc(500_000)]);

test.for([1, 7, 300])('flips one bit in each of %i bytes that hold data', async (bytes) => {
  const folder = folderWith({ 'wal/1.wal': LOG });
  const { done } = await damage(folder, { bytes });
  const after = readFileSync(join(folder, 'wal/1.wal'));
  const changed = Array.from({ length: 6_000 }, (_, at) => 1_100_000 + at).filter((at) => after[at] !== 0xff);
  expect(changed).toHaveLength(bytes);
  for (const at of changed) expect(Math.log2(0xff ^ after.readUInt8(at)) % 1).toBe(0);
  expect(done[0]).toContain(`at byte ${changed[0]}`);
  for (const at of changed) after[at] = 0xff;
  expect(after.equals(LOG)).toBe(true);
});

test('cuts the end of the data, not of the zeros after it', async () => {
  const folder = folderWith({ log: LOG });
  const { done } = await damage(folder, { damage: 'cut', bytes: 10 });
  expect(readFileSync(join(folder, 'log')).length).toBe(1_105_990);
  expect(done).toEqual(['log lost the last 10 bytes of its data, and ends after 1,105,990 bytes']);
});

test('the pattern and the seed choose the files, and those without data are passed over', async () => {
  const files = { 'a/1.wal': 'one', 'b/2.wal': 'two', 'b/3.wal': Buffer.alloc(99), 'b/empty.wal': '', 'b/other': 'text' };
  const chosen = async (pattern: string, seed: number) => (await damage(folderWith(files), { files: pattern }, seed)).done[0];
  const seeds = [1, 2, 3, 4, 5, 6, 7, 8];
  const all = await Promise.all(seeds.map((seed) => chosen('*.wal', seed)));
  expect(new Set(all.map((text) => text?.split(' ')[0]))).toEqual(new Set(['a/1.wal', 'b/2.wal']));
  expect(await Promise.all(seeds.map((seed) => chosen('*.wal', seed)))).toEqual(all);
  expect(await chosen('b/*.wal', 1)).toMatch(/^b\/2.wal /);
  expect(await chosen('*.db', 1)).toBeUndefined();
});

test('nothing outside the folder changes, whatever links lead there', async () => {
  const outside = folderWith({ one: 'precious', two: 'precious' });
  const folder = folderWith({ own: 'data' });
  symlinkSync(outside, join(folder, 'folder'));
  symlinkSync(join(outside, 'one'), join(folder, 'soft'));
  linkSync(join(outside, 'two'), join(folder, 'hard'));
  const { done } = await damage(folder, { count: 9 });
  expect(done).toEqual([expect.stringMatching(/^own /)]);
  for (const name of ['one', 'two']) expect(readFileSync(join(outside, name), 'utf8')).toBe('precious');
});
