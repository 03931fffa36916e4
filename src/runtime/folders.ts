// Finds this package's folders and the results.

import { join, relative } from 'node:path';

/** Returns this package's `bench` or `scenarios` folder, in the sources or the build. */
export function packageFolder(name: 'bench' | 'scenarios'): string {
  // src/runtime/folders.ts or dist/src/runtime/folders.js: the folder is two levels up in both cases.
  return join(import.meta.dirname, '..', '..', name);
}

/** Returns the folder for results, in the working directory. */
export function resultsFolder(): string {
  return join(process.cwd(), 'results');
}

/** Makes a path relative if it is in the working directory. */
export function shortPath(path: string): string {
  const short = relative(process.cwd(), path);
  return short.startsWith('..') ? path : short;
}
