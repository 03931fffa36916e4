// Turns the suggestions that `init` writes as comments into code, as a user would.

import { readFileSync, writeFileSync } from 'node:fs';

/** Matches the mark of a comment that is code: an option, an element of a list, or the end of an object. */
const MARK = /(?<=^ *)\/\/ (?= *(\{ \w+:|\w+: [[{('\d]|'[^']+':|\},$))/gm;

/** Removes those comment marks from a file, and returns their number. */
export function uncomment(path: string): number {
  const written = readFileSync(path, 'utf8');
  writeFileSync(path, written.replaceAll(MARK, ''));
  return written.match(MARK)?.length ?? 0;
}
