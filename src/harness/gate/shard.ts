// Splits the benchmarks and scenarios of a gate across jobs. Only the name decides, so all jobs
// agree without talking, and a new benchmark moves no other.

import { hash } from 'node:crypto';
import type { Gate } from '../result/gate.ts';

export type Shard = NonNullable<Gate['shard']>;

/** Without a shard, everything is in it. */
export function isInShard(id: string, shard: Shard | undefined): boolean {
  return shard === undefined || hash('sha256', id, 'buffer').readUInt32BE() % shard.of === shard.index - 1;
}
