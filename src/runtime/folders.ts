// Finds the folder of results, and shortens paths.

import { join, relative } from 'node:path';

/** Returns the folder for results, in the working directory. */
export function resultsFolder(): string {
  return join(process.cwd(), 'results');
}

/** Makes a path relative if it is in the working directory. */
export function shortPath(path: string): string {
  const short = relative(process.cwd(), path);
  return short.startsWith('..') ? path : short;
}
