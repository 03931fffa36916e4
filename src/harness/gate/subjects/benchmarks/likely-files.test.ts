import { expect, test } from 'vitest';
import { Project } from '../../../benchmarks/micro/testing/project.ts';
import { findLikelyFiles } from './likely-files.ts';

test("the file with a changed module's name comes first, and then those that mention the rarest changed name", () => {
  const library = (version: number) => ({
    'src/uniq.ts': `export const uniq = () => ${version}; export const get = () => ${version}; export const same = () => 0;`,
    'src/chunk.test.ts': `const chunk = () => ${version};`,
  });
  const files = {
    'a.bench.ts': 'get();',
    'b.bench.ts': 'get();',
    'c.bench.ts': 'uniq();',
    'chunk.bench.ts': 'chunk(); same();',
    'uniq.bench.ts': 'uniq(); get();',
  };
  using base = new Project(library(1));
  using head = new Project({ ...library(2), ...files });
  const likely = findLikelyFiles(head.folder, Object.keys(files), Object.keys(library(1)), {
    base: base.folder,
    head: head.folder,
  });
  expect(likely).toEqual(['uniq.bench.ts', 'c.bench.ts', 'a.bench.ts', 'b.bench.ts']);
});
