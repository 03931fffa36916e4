// Listens to a signal that many operations share. `addEventListener` searches all listeners of a
// signal, so its cost would grow with the number of operations under way.

import type { Cancel } from './clock.ts';
import { InFlight } from './in-flight.ts';

class Reactions extends InFlight<number, () => void> {
  nextId = 0;
  readonly listener = () => {
    for (const react of this.takeAll()) react();
  };
}

const bySignal = new WeakMap<AbortSignal, Reactions>();

/**
 * Calls `react` when the signal aborts, unless that has happened already.
 * @param react must not throw
 */
export function onAbort(signal: AbortSignal, react: () => void): Cancel {
  const reactions = bySignal.get(signal) ?? new Reactions();
  if (reactions.size === 0) {
    bySignal.set(signal, reactions);
    signal.addEventListener('abort', reactions.listener, { once: true });
  }
  const id = reactions.nextId++;
  reactions.set(id, react);
  return () => {
    reactions.take(id);
    if (reactions.size === 0) signal.removeEventListener('abort', reactions.listener);
  };
}
