import type { Clock } from '../../../runtime/clock.ts';

export interface Deadline extends Disposable {
  /** Aborts when the time is over, or when the outer signal does. */
  readonly signal: AbortSignal;
}

/** Limits a step of the gate. Disposal cancels the timer. @param limitMs undefined for no limit */
export function makeDeadline(clock: Clock, limitMs: number | undefined, outer: AbortSignal): Deadline {
  const timeout = new AbortController();
  const cancel = limitMs === undefined ? undefined : clock.schedule(Math.max(0, limitMs), () => timeout.abort());
  return { signal: AbortSignal.any([outer, timeout.signal]), [Symbol.dispose]: () => cancel?.() };
}
