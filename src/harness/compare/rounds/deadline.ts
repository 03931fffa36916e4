import { type Clock, LONGEST_TIMER_MS } from '../../../runtime/clock.ts';

export interface Deadline extends Disposable {
  /** Aborts when the time is over, or when the outer signal does. */
  readonly signal: AbortSignal;
}

/** Limits a step of the gate. Disposal cancels the timer. @param limitMs Infinity for no limit */
export function makeDeadline(clock: Clock, limitMs: number, outer: AbortSignal): Deadline {
  const timeout = new AbortController();
  const cancel = limitMs > LONGEST_TIMER_MS ? undefined : clock.schedule(Math.max(0, limitMs), () => timeout.abort());
  return { signal: AbortSignal.any([outer, timeout.signal]), [Symbol.dispose]: () => cancel?.() };
}
