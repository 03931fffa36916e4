/**
 * Milliseconds since the Unix epoch as libraries read them, for deadlines that they take or give
 * as dates. `Clock.wallTime()` differs from this when it is skewed, and after the machine's clock
 * was set.
 */
export function machineTime(): number {
  return Date.now();
}
