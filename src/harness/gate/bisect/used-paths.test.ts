import { expect, test } from 'vitest';
import { makePathFilter } from './used-paths.ts';

const tracked = new Set(['src/a.js', 'src/b.js', 'README.md', 'yarn.lock']);

test.each([
  ['a module', ['src/a.js'], ['src/a.js', 'src/gone.js']],
  ['a package', ['node_modules/x/index.js'], ['yarn.lock', 'src/gone.js']],
  ['a document', ['README.md'], ['README.md', 'src/gone.js']],
  ['a built file', ['dist/all.js'], ['src/a.js', 'src/b.js', 'yarn.lock', 'src/gone.js']],
  ['unknown files', undefined, ['src/a.js', 'src/b.js', 'yarn.lock', 'src/gone.js']],
])('the paths that may reach a figure that uses %s', (_, used, reaching) => {
  expect([...tracked, 'src/gone.js', 'docs/gone.md'].filter(makePathFilter({ used, tracked }))).toEqual(reaching);
});
