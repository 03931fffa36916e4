// Sources of trace and span ids: the system's randomness, or a seed if a run must repeat.

import { randomBytes, randomFillSync } from 'node:crypto';
import type { Random } from '../runtime/random.ts';

export interface IdSource {
  /** 32 lower-case hexadecimal digits, not all zero. */
  traceId(): string;
  /** 16 lower-case hexadecimal digits, not all zero. */
  spanId(): string;
}

const POOL_BYTES = 2_048;
let pool = '';
let used = 0;

function hexOfPool(digits: number): string {
  // One call provides hundreds of ids.
  if (used + digits > pool.length) {
    pool = randomBytes(POOL_BYTES).toString('hex');
    used = 0;
  }
  return pool.slice(used, (used += digits));
}

const words = new Int32Array(POOL_BYTES);
let wordsUsed = words.length;

/** Returns 32 random bits of an id, as a signed number. */
export function randomWord(): number {
  if (wordsUsed === words.length) {
    randomFillSync(words);
    wordsUsed = 0;
  }
  return words[wordsUsed++] as number;
}

export const cryptoIds: IdSource = {
  traceId: () => notZero(() => hexOfPool(32)),
  spanId: () => notZero(() => hexOfPool(16)),
};

export function seededIds(random: Random): IdSource {
  const word = () => random.uint32().toString(16).padStart(8, '0');
  return {
    traceId: () => notZero(() => word() + word() + word() + word()),
    spanId: () => notZero(() => word() + word()),
  };
}

/** All zeros would mean 'no id'. */
function notZero(draw: () => string): string {
  for (;;) {
    const id = draw();
    if (id[0] !== '0' || !/^0+$/.test(id)) return id;
  }
}
