// The figures of a benchmark of the kind 'sized'. Reports, `compare`, `history` and the gate all take them from here.

import { z } from 'zod';
import { count } from '../fields.ts';

export const sizedResult = z.strictObject({
  sizes: z.tuple([count, count]).describe('The small size, and the limit'),
  cpuNanoseconds: z
    .tuple([z.number().positive(), z.number().positive()])
    .describe('CPU time of one operation at each size, with that of threads and child processes'),
  growth: z.number().positive().describe('CPU time at the limit, divided by that at the small size just before'),
  heldBytes: z.number().min(0).describe('Heap and buffers that the state at the limit holds'),
  leakBytes: z.number().min(0).describe('Heap and buffers that stay for each operation'),
  leakResolutionBytes: z.number().positive().describe('A smaller leak cannot be told from noise with so few operations'),
  stallMs: z.number().min(0).describe('Longest time at the limit for which the event loop, or the probe, had to wait'),
});
export type SizedResult = z.infer<typeof sizedResult>;

export interface SizedFigure {
  /** Follows the benchmark's id in the name of the figure: 'store/many-clients growth'. */
  readonly name: 'CPU time' | 'growth' | 'memory' | 'leak' | 'stall';
  readonly unit: 'ns' | 'factor' | 'bytes' | 'ms';
  readonly value: number;
  /** Values up to this one are noise. */
  readonly resolution: number;
}

/** Chosen above the few hundred KiB that the first use of a module or a socket allocates. */
const MEMORY_RESOLUTION_BYTES = 2 ** 20;

/** Chosen above the time of a minor garbage collection, which any operation may meet. */
const STALL_RESOLUTION_MS = 5;

export function listSizedFigures(result: SizedResult): SizedFigure[] {
  return [
    { name: 'CPU time', unit: 'ns', value: result.cpuNanoseconds[1], resolution: 0 },
    { name: 'growth', unit: 'factor', value: result.growth, resolution: 0 },
    { name: 'memory', unit: 'bytes', value: result.heldBytes, resolution: MEMORY_RESOLUTION_BYTES },
    { name: 'leak', unit: 'bytes', value: result.leakBytes, resolution: result.leakResolutionBytes },
    { name: 'stall', unit: 'ms', value: result.stallMs, resolution: STALL_RESOLUTION_MS },
  ];
}

/** Returns a figure's value, or 0 if it cannot be told from noise. */
export function withoutNoise({ value, resolution }: Pick<SizedFigure, 'value' | 'resolution'>): number {
  return value > resolution ? value : 0;
}

/**
 * Returns HEAD / BASE. A value that may be noise counts as the coarser resolution of the two. A slow HEAD makes few calls, and its
 * coarse resolution must not look like a leak.
 */
export function findSizedRatio(base: SizedFigure, head: SizedFigure): number {
  const floor = Math.max(base.resolution, head.resolution);
  return Math.max(head.value, floor) / Math.max(base.value, floor);
}
