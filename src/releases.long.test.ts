// Runs the programs of earlier releases. `npm run typecheck` compiles them against the sources, and
// package.long.test.ts against the package.

import { spawnSync } from 'node:child_process';
import { globSync } from 'node:fs';
import { resolve } from 'node:path';
import { expect, test } from 'vitest';
import { ADVICE, compareWithList, exportedTypes } from './cli/testing/public-names.ts';

const ROOT = resolve(import.meta.dirname, '..');

test('the exported types, their members and their options only grow', () => {
  expect(compareWithList('types.txt', exportedTypes()), ADVICE).toEqual({ removed: [], unlisted: [] });
});

test.each(globSync('releases/*/*.ts', { cwd: ROOT }))('%s runs', (program) => {
  const { status, stderr } = spawnSync(process.execPath, ['--conditions=source', program], {
    cwd: ROOT,
    encoding: 'utf8',
    timeout: 100_000,
  });
  expect(status, stderr).toBe(0);
});
