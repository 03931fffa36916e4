import { mkdirSync, rmSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { pathFromModule, realPath } from './real-path.ts';
import { makeTemporaryFolder } from './temporary-folder.ts';

test('paths from a module behind a symbolic link begin at its real folder', () => {
  const folder = makeTemporaryFolder('links');
  onTestFinished(() => rmSync(folder, { recursive: true }));
  mkdirSync(join(folder, 'private/tmp'), { recursive: true });
  symlinkSync('private/tmp', join(folder, 'tmp'));
  const file = join(folder, 'tmp/new.ts');
  expect(realPath(join(folder, 'tmp/a/b'))).toBe(join(folder, 'private/tmp/a/b'));
  expect(pathFromModule(file, join(folder, 'shop.proto'))).toBe('../../shop.proto');
  expect(pathFromModule(file, join(folder, 'tmp/shop.proto'))).toBe('shop.proto');
});
