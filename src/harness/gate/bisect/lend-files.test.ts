import { mkdirSync, readdirSync, readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { chooseLentFiles, lendFiles } from './lend-files.ts';
import { FileRepository } from './testing/file-repository.ts';

test('commits get the benchmarks that GOOD lacks, and the untracked files that they lack', { tags: 'heavy' }, async () => {
  using repository = new FileRepository();
  using tree = new FileRepository();
  const root = repository.folder;
  repository.commitFiles({
    '.gitignore': 'ignored',
    'bench/old.js': 'today',
    'bench/new.js': 'today',
    'bench/data.txt': 'today',
  });
  repository.writeFiles({
    'run.sh': 'today',
    'notes.txt': 'today',
    'linked/file': 'today',
    ignored: '',
    'node_modules/a/a.js': '',
  });
  tree.writeFiles({ 'bench/old.js': 'own', 'bench/new.js': 'own', 'notes.txt': 'own' });
  const outside = join(root, '.git', 'outside');
  mkdirSync(outside);
  symlinkSync(outside, join(tree.folder, 'linked'));
  const { signal } = new AbortController();
  const options = { root, checkout: root, patterns: undefined, inGood: new Set(['bench/old.js']), signal };
  const read = (path: string): string => readFileSync(join(tree.folder, path), 'utf8');

  await lendFiles(await chooseLentFiles({ ...options, sharesSuites: false }), root, tree.folder);
  expect(['bench/new.js', 'bench/data.txt', 'run.sh'].map(read)).toEqual(['today', 'today', 'today']);
  expect(['bench/old.js', 'notes.txt'].map(read)).toEqual(['own', 'own']);
  expect(readdirSync(tree.folder).sort()).toEqual(['.git', 'bench', 'linked', 'notes.txt', 'run.sh']);
  expect(readdirSync(outside)).toEqual([]);

  await lendFiles(await chooseLentFiles({ ...options, sharesSuites: true }), root, tree.folder);
  expect(read('bench/old.js')).toBe('today');
});
