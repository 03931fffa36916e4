// Estimates how much slower the machine was while HEAD was recorded, to correct ratios of times.

import { sum } from '../../../runtime/sum.ts';
import type { Run, Speed } from '../../result/schema.ts';

/**
 * The kernels (fixed pieces of work, see yardstick.ts) that best predict the speed of benchmarks. In eight recordings of one
 * commit (32 benchmarks, some on a busy machine), 90 % of the pairs of medians differed by less than 1.78 without this
 * correction, and by less than 1.47 with it. 4.1 % differed by more than 2 without it, and 0.7 % with it. The memory and
 * allocation kernels add more noise than they remove.
 */
const TELLING = ['arithmetic', 'systemCall'] as const;

/** Returns HEAD / BASE of the time for the same reference work (yardstick.ts). Undefined if either result did not measure it. */
export function speedRatio(base: Speed | undefined, head: Speed | undefined): number | undefined {
  if (base === undefined || head === undefined) return undefined;
  const ratios = TELLING.map((kernel) => head[kernel] / base[kernel]);
  return geometricMean(ratios);
}

/** Like `speedRatio`, but for whole runs, disk and network included. Returns undefined if the yardsticks differ. */
export function machineRatio({ yardstick: base }: Run, { yardstick: head }: Run): number | undefined {
  if (base === undefined || head === undefined || base.version !== head.version) return undefined;
  const ratios = [speedRatio(base, head) as number, head.fsync / base.fsync, head.loopback / base.loopback];
  return geometricMean(ratios);
}

function geometricMean(ratios: readonly number[]): number {
  return Math.exp(sum(ratios, (ratio) => Math.log(ratio)) / ratios.length);
}
