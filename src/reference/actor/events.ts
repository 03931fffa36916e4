import type { Directive, FailurePhase } from './supervision.ts';

/**
 * Why no actor handled a message, or no asker took a reply.
 * - `stopped`: the actor stopped before it reached the message.
 * - `mailbox-full`: a policy dropped it. (Under `reject` its sender gets an error instead.)
 * - `expired`: the deadline of an ask passed while it waited in the mailbox.
 * - `late-reply`: the ask had failed before the reply came.
 * - `duplicate-reply`: the ask had a reply already.
 */
export type DeadLetterReason = 'stopped' | 'mailbox-full' | 'expired' | 'late-reply' | 'duplicate-reply';

/** `actorId` is the actor that the event is about, for a reply the one that was asked. */
export type ActorEvent =
  | { readonly type: 'spawned'; readonly actorId: string; readonly parentId: string | undefined }
  | { readonly type: 'stopped'; readonly actorId: string }
  | { readonly type: 'restarted'; readonly actorId: string }
  | {
      readonly type: 'failed';
      readonly actorId: string;
      /** The actor that threw: `actorId` or a descendant that escalated. */
      readonly originId: string;
      readonly phase: FailurePhase;
      readonly error: unknown;
      /** The decision of supervision, or `ignored` if the actor was stopping anyway. */
      readonly directive: Directive | 'ignored';
    }
  /** A top-level actor escalated a failure. It stops with all its children. */
  | { readonly type: 'escalated-to-root'; readonly actorId: string; readonly originId: string; readonly error: unknown }
  | { readonly type: 'dead-letter'; readonly actorId: string; readonly reason: DeadLetterReason; readonly message: unknown };

export type ActorEventListener = (event: ActorEvent) => void;

export interface Totals {
  spawned: number;
  stopped: number;
  processed: number;
  failures: number;
  restarts: number;
  rejected: number;
  deadLetters: Record<DeadLetterReason, number>;
  /** Exceptions that event listeners threw. They are only counted. */
  listenerFailures: number;
}

export class Events {
  readonly totals: Totals = {
    spawned: 0,
    stopped: 0,
    processed: 0,
    failures: 0,
    restarts: 0,
    rejected: 0,
    deadLetters: { stopped: 0, 'mailbox-full': 0, expired: 0, 'late-reply': 0, 'duplicate-reply': 0 },
    listenerFailures: 0,
  };
  #listeners: readonly ActorEventListener[] = [];
  #announcingDeadLetter = false;

  /** Returns a function that ends the subscription. */
  subscribe(listener: ActorEventListener): () => void {
    this.#listeners = [...this.#listeners, listener];
    let subscribed = true;
    return () => {
      if (!subscribed) return;
      subscribed = false;
      const at = this.#listeners.indexOf(listener);
      this.#listeners = this.#listeners.toSpliced(at, 1);
    };
  }

  emit(event: ActorEvent): void {
    // `#listeners` is replaced, never changed, so a listener may subscribe or unsubscribe here.
    for (const listener of this.#listeners) {
      try {
        listener(event);
      } catch {
        this.totals.listenerFailures++;
      }
    }
  }

  deadLetter(actorId: string, reason: DeadLetterReason, message: unknown): void {
    this.totals.deadLetters[reason]++;
    // A listener that reports dead letters to a stopped actor would otherwise call itself for ever.
    if (this.#listeners.length === 0 || this.#announcingDeadLetter) return;
    this.#announcingDeadLetter = true;
    this.emit({ type: 'dead-letter', actorId, reason, message });
    this.#announcingDeadLetter = false;
  }
}
