// Draws numbers as text bars.

import { known } from '../../../../runtime/assert.ts';

const BARS = '▁▂▃▄▅▆▇█';

/** Returns one bar character for a share from 0 (the lowest bar) to 1 (the highest). */
export function bar(share: number): string {
  return known(BARS[Math.min(BARS.length - 1, Math.floor(share * BARS.length))], 'a share is from 0 to 1');
}
