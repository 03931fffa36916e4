// Listens to a signal that many operations share. `addEventListener` searches all listeners of a
// signal, so its cost would grow with the number of operations under way.

import type { Cancel } from './clock.ts';

class Reactions extends Set<() => void> {
  readonly listener = () => this.forEach((react) => react());
}

const bySignal = new WeakMap<AbortSignal, Reactions>();

/**
 * Calls `react` when the signal aborts, unless that has happened already.
 * @param react must not throw, and must not wait for this signal yet
 */
export function onAbort(signal: AbortSignal, react: () => void): Cancel {
  const reactions = bySignal.get(signal) ?? new Reactions();
  if (reactions.size === 0) {
    bySignal.set(signal, reactions);
    signal.addEventListener('abort', reactions.listener, { once: true });
  }
  reactions.add(react);
  return () => {
    reactions.delete(react);
    if (reactions.size === 0) signal.removeEventListener('abort', reactions.listener);
  };
}
