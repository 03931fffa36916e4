// Collects the code blocks of all pages and doc comments.

import { globSync } from 'node:fs';
import { blocksOf, PAGES, ROOT, readRepositoryFile } from './pages.ts';

/** The source files that have an example in a doc comment. */
export const SOURCES = globSync('src/**/*.ts', { cwd: ROOT }).filter((file) =>
  /^ *(\/\*)?\* @example/m.test(readRepositoryFile(file)),
);
export const BLOCKS = [...PAGES, ...SOURCES].flatMap(blocksOf);
