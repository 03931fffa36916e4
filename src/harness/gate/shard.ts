// Splits the benchmarks and scenarios of a gate across CI jobs. The shard is a hash of the name, so jobs need no coordination,
// and a new benchmark moves no other benchmark to another shard.

import { hash } from 'node:crypto';
import type { Gate } from '../result/documents/gate.ts';

export type Shard = NonNullable<Gate['shard']>;

/** Whether `id` belongs to the shard. Always true if `shard` is undefined. */
export function isInShard(id: string, shard: Shard | undefined): boolean {
  return shard === undefined || hash('sha256', id, 'buffer').readUInt32BE() % shard.of === shard.index - 1;
}
