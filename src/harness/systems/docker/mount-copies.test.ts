import { existsSync, mkdirSync, readFileSync, rmSync, symlinkSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { makeTemporaryFolder } from '../../../runtime/temporary-folder.ts';
import { MountCopies } from './mount-copies.ts';

let folder: string;
let copies: MountCopies;
beforeEach(() => {
  folder = makeTemporaryFolder('test');
  copies = new MountCopies();
});
afterEach(() => [folder, copies.folder].forEach((path) => rmSync(path, { recursive: true })));

test('mounts of one place share its copy; what is only read, and devices, stay', async () => {
  const [data, inner, link, missing] = ['data', 'data/inner', 'link', 'missing'].map((name) => join(folder, name)) as [
    string,
    string,
    string,
    string,
  ];
  mkdirSync(data);
  writeFileSync(inner, 'rows');
  symlinkSync(data, link);
  await copies.add([
    ...[inner, link, '/dev/null'].map((source) => ({ source, isReadOnly: false })),
    ...[folder, missing].map((source) => ({ source, isReadOnly: true })),
  ]);
  expect([data, missing].map((path) => copies.placeOf(path).startsWith(copies.folder))).toEqual([true, true]);
  expect([inner, folder, '/dev/null'].map((path) => copies.placeOf(path))).toEqual([
    join(copies.placeOf(link), 'inner'),
    folder,
    '/dev/null',
  ]);
  expect([readFileSync(copies.placeOf(inner), 'utf8'), existsSync(missing)]).toEqual(['rows', false]);
});

test('a folder that is too large is refused before it is copied', async () => {
  writeFileSync(join(folder, 'large'), '');
  truncateSync(join(folder, 'large'), 2 ** 31 + 1);
  await expect(copies.add([{ source: folder, isReadOnly: false }])).rejects.toThrow('it has more than 2 GiB. Mount it read-only');
});
