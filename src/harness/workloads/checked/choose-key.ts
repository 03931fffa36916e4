import type { Random } from '../../../runtime/random.ts';
import { oneOf } from '../../options/options.ts';
import { Zipfian } from './zipfian.ts';

/** Schema of the option `distribution`. 'zipfian' has the exponent 0.99, as in YCSB. */
export const distribution = () => oneOf('uniform', 'zipfian').default('uniform');

/** Returns a function that chooses numbers from 0 to `count` - 1. */
export function chooser(count: number, distributed: 'uniform' | 'zipfian', random: Random): () => number {
  if (distributed === 'uniform') return () => random.integer(0, count - 1);
  const zipfian = new Zipfian(count);
  return () => zipfian.draw(random.float());
}
