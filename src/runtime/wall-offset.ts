import type { Clock } from './clock.ts';

/** Returns the wall time minus the clock's reading. A delay between the two readings lowers it, so this takes the best of 100. */
export function wallOffsetMs(clock: Clock): number {
  return Math.max(...Array.from({ length: 100 }, () => clock.wallTime() - clock.now()));
}
