// Listens to a signal that many operations share. `addEventListener` searches all listeners of a signal, so its cost would grow
// with the number of operations in flight.

import type { Cancel } from './clock.ts';

/** A member of a circular list. A new one is a list by itself. */
class Reaction {
  readonly react: () => void;
  previous: Reaction = this;
  next: Reaction = this;

  constructor(react: () => void) {
    this.react = react;
  }

  insertBefore(next: Reaction): void {
    this.previous = next.previous;
    this.next = next;
    this.previous.next = next.previous = this;
  }

  remove(): void {
    this.previous.next = this.next;
    this.next.previous = this.previous;
    this.previous = this.next = this;
  }
}

/** Returns the head of an empty list. Its own reaction removes and calls all others. */
function newList(): Reaction {
  const head: Reaction = new Reaction(() => {
    for (let first = head.next; first !== head; first = head.next) {
      first.remove();
      first.react();
    }
  });
  return head;
}

const bySignal = new WeakMap<AbortSignal, Reaction>();

/**
 * Calls `react` when the signal aborts, unless that has happened already.
 * @param react must not throw
 */
export function onAbort(signal: AbortSignal, react: () => void): Cancel {
  const head = bySignal.get(signal) ?? newList();
  if (head.next === head) {
    bySignal.set(signal, head);
    signal.addEventListener('abort', head.react, { once: true });
  }
  const reaction = new Reaction(react);
  reaction.insertBefore(head);
  return () => {
    reaction.remove();
    if (head.next === head) signal.removeEventListener('abort', head.react);
  };
}

/**
 * Returns a controller for a sequence of operations. It keeps its signal's listener between them, to avoid adding it each time.
 */
export function reusableController(): AbortController {
  const controller = new AbortController();
  onAbort(controller.signal, () => {});
  return controller;
}
