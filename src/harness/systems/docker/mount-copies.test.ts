import { existsSync, mkdirSync, readFileSync, rmSync, symlinkSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { makeTemporaryFolder } from '../../../runtime/temporary-folder.ts';
import { MountCopies } from './mount-copies.ts';

let folder: string;
let copies: MountCopies;
let notes: string[];
beforeEach(() => {
  folder = makeTemporaryFolder('test');
  notes = [];
  copies = new MountCopies(
    {
      has: async (path) => existsSync(path),
      mayBeOurs: async () => true,
      send: () => Promise.reject(new Error('not needed')),
      copy: async (_source, name) => `/engine/${name}`,
    },
    (note) => notes.push(note),
  );
});
afterEach(() => [folder, copies.folder].forEach((path) => rmSync(path, { recursive: true })));

test("the engine copies a folder with another user's files, and this process copies its own", async () => {
  const [own = '', foreign = ''] = ['src', 'pgdata'].map((name) => join(folder, name));
  for (const path of [own, foreign]) mkdirSync(path);
  await copies.add([{ source: own, isReadOnly: false }]);
  using _user = vi.spyOn(process, 'getuid').mockReturnValue(54_321);
  await copies.add([{ source: foreign, isReadOnly: false }]);
  expect([own, foreign].map((path) => copies.placeOf(path))).toEqual([join(copies.folder, 'copies/0'), '/engine/1']);
});

test('mounts of one place share its copy; what is only read, and devices, stay', async () => {
  const [data, inner, link, missing] = ['data', 'data/inner', 'link', 'missing'].map((name) => join(folder, name)) as [
    string,
    string,
    string,
    string,
  ];
  const other = join(folder, 'data-other');
  for (const path of [data, other]) mkdirSync(path);
  writeFileSync(inner, 'rows');
  symlinkSync(data, link);
  await copies.add([
    ...[inner, link, '/dev/null'].map((source) => ({ source, isReadOnly: false })),
    ...[other, missing].map((source) => ({ source, isReadOnly: true })),
  ]);
  expect([data, missing].map((path) => copies.placeOf(path).startsWith(copies.folder))).toEqual([true, true]);
  expect([inner, other, '/dev/null'].map((path) => copies.placeOf(path))).toEqual([
    join(copies.placeOf(link), 'inner'),
    other,
    '/dev/null',
  ]);
  expect([readFileSync(copies.placeOf(inner), 'utf8'), existsSync(missing)]).toEqual(['rows', false]);
});

test.each([true, false])('a reader of a folder sees what is written below it; the inner folder exists: %s', async (exists) => {
  const inner = join(folder, 'generated');
  if (exists) mkdirSync(inner);
  await copies.add([
    { source: inner, isReadOnly: false },
    { source: folder, isReadOnly: true },
    { source: '/', isReadOnly: true },
  ]);
  expect(copies.placeOf(folder).startsWith(copies.folder)).toBe(true);
  expect([copies.placeOf(inner), copies.placeOf('/'), notes]).toEqual([join(copies.placeOf(folder), 'generated'), '/', []]);
});

test('a reader that cannot share the copy gets a note', async () => {
  await copies.add([{ source: folder, isReadOnly: true }]);
  await copies.add([{ source: join(folder, 'generated'), isReadOnly: false }]);
  expect(notes).toEqual([expect.stringMatching(/does not see what another one writes to \S+generated/)]);
});

test('a folder that is too large is refused before it is copied', async () => {
  writeFileSync(join(folder, 'large'), '');
  truncateSync(join(folder, 'large'), 2 ** 31 + 1);
  await expect(copies.add([{ source: folder, isReadOnly: false }])).rejects.toThrow(
    'the mount is larger than 2 GiB. Mount it read-only',
  );
});

test('an engine elsewhere gets our files, keeps its own, and never an empty folder in place of either', async () => {
  const its = [join(folder, 'both'), '/srv/only-there', '/run/only-there.sock'];
  const far = new MountCopies({
    has: async (path) => its.includes(path),
    mayBeOurs: async () => true,
    send: async (from, name) => `/there/${readFileSync(join(from, name), 'utf8')}`,
  });
  rmSync(copies.folder, { recursive: true });
  copies = far;
  for (const name of ['read', 'written', 'both']) writeFileSync(join(folder, name), name);
  const read = [join(folder, 'read'), join(folder, 'both'), '/srv/only-there'];
  const written = [join(folder, 'written'), '/run/only-there.sock'];
  await far.add([...read, ...written].map((source) => ({ source, isReadOnly: read.includes(source) })));
  expect([...read, ...written].map((path) => far.placeOf(path))).toEqual([
    '/there/read',
    '/there/both',
    '/srv/only-there',
    '/there/written',
    '/run/only-there.sock',
  ]);
  await expect(far.add([{ source: '/srv/only-there', isReadOnly: false }])).rejects.toThrow(
    "only the Docker engine's machine has",
  );
});

test('a device that the engine lacks is refused', async () => {
  rmSync(copies.folder, { recursive: true });
  copies = new MountCopies({ has: async () => false, mayBeOurs: async () => false, send: async () => '' });
  await expect(copies.add([{ source: '/dev/null', isReadOnly: true }])).rejects.toThrow('cannot be sent there');
});

test('a remote engine that claims every path gets copies all the same', async () => {
  rmSync(copies.folder, { recursive: true });
  copies = new MountCopies({ has: async () => true, mayBeOurs: async () => false, send: async () => '/there' });
  await copies.add([{ source: folder, isReadOnly: true }]);
  expect(copies.placeOf(folder)).toBe('/there');
});
