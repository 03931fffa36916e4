import { getHeapSpaceStatistics, getHeapStatistics } from 'node:v8';
import { garbageCollector } from './garbage-collector.ts';
import { sum } from './sum.ts';

/** The next garbage collection is forced when the heap has grown by GROWTH_BYTES or by the share GROWTH, whichever is more. */
const GROWTH_BYTES = 32 * 1024 * 1024;
const GROWTH = 0.5;

/**
 * Keeps a thread's heap small. With much garbage, V8 lets it grow to several times the live data.
 * Call the returned function now and then.
 */
export function memoryRelief(): () => void {
  const collect = garbageCollector();
  let limit = heapBytes() + GROWTH_BYTES;
  return () => {
    if (heapBytes() < limit) return;
    collect();
    const left = heapBytes();
    limit = left + Math.max(GROWTH_BYTES, left * GROWTH);
  };
}

/** The young generation does not count, because it has a limit of its own, and its garbage needs no full collection. */
function heapBytes(): number {
  const old = getHeapSpaceStatistics().filter(({ space_name }) => !space_name.startsWith('new_'));
  return sum(old, ({ space_used_size }) => space_used_size) + getHeapStatistics().external_memory;
}
