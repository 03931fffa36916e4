// Separates errors that a program must see from failures of the simulated disk.

import { constants } from 'node:os';

type Code = keyof typeof constants.errno;

/** An error that the program receives. */
export class Refusal extends Error {
  readonly code: Code;

  constructor(code: Code) {
    super(code);
    this.code = code;
  }
}

/** What the request itself causes. A real disk that is full or broken is no fault of the program. */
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

/** The number that the program receives, or undefined if the simulated disk has failed. */
export function errnoOf(error: unknown): number | undefined {
  const { code } = error as { code: Code };
  return error instanceof Refusal || PASSED_ON.has(code) ? constants.errno[code] : undefined;
}
