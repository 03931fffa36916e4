// Tells two kinds of errors apart: file system errors that are passed to the program that uses a simulated disk, and failures of
// the simulated disk itself.

import { constants } from 'node:os';

type Code = keyof typeof constants.errno;

/** A file system error, such as ENOSPC, that the simulated disk returns to the program that uses it. */
export class Refusal extends Error {
  readonly code: Code;

  constructor(code: Code) {
    super(code);
    this.code = code;
  }
}

/**
 * Errors that the request itself causes, and that the program receives. Errors of a full or broken real disk are not listed,
 * because they are failures of the simulated disk.
 */
const PASSED_ON: ReadonlySet<unknown> = new Set<Code>([
  'ENOENT',
  'EEXIST',
  'ENOTEMPTY',
  'ENOTDIR',
  'EISDIR',
  'ENAMETOOLONG',
  'EMLINK',
  'EFBIG',
]);

/** Returns the errno that the program receives, or undefined if the simulated disk has failed. */
export function errnoOf(error: unknown): number | undefined {
  const { code } = error as { code: Code };
  return error instanceof Refusal || PASSED_ON.has(code) ? constants.errno[code] : undefined;
}
