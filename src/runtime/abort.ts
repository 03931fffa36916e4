// Listens to a signal that many operations share. `addEventListener` searches all listeners of a signal, so its cost would grow
// with the number of operations in flight.

import type { Cancel } from './clock.ts';

/** A listener for an abort, stored as a node of a circular linked list. A new node is a list with one element. */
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

/** Returns the head of an empty list of listeners. The head's own `react` removes and calls all listeners in the list. */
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
 * Calls `react` when the signal aborts, but never for a signal that is already aborted.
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
 * Returns an AbortController that many operations can use in turn. The listener that `onAbort` adds to the signal stays attached
 * between operations, which saves adding it each time.
 */
export function reusableController(): AbortController {
  const controller = new AbortController();
  onAbort(controller.signal, () => {});
  return controller;
}
