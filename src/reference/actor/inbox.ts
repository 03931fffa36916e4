import { Envelope, type Entry } from './ask.ts';
import { ActorStoppedError, MailboxFullError } from './errors.ts';
import type { DeadLetterReason, Events } from './events.ts';
import { type Admission, type Mailbox, STORED } from './mailbox.ts';

const ACCEPTED = Promise.resolve();
const ignore = () => {};

/** Invariant: every admitted entry is either taken once or becomes a dead letter once. */
export class Inbox<M> {
  readonly #actorId: string;
  readonly #mailbox: Mailbox<Entry<M>>;
  readonly #events: Events;
  /** Returned for an admitted entry. Only senders to a waiting mailbox expect a promise. */
  readonly #accepted: Promise<void> | undefined;
  #closed = false;
  #rejected = 0;
  #deadLetters = 0;

  constructor(actorId: string, mailbox: Mailbox<Entry<M>>, events: Events) {
    this.#actorId = actorId;
    this.#mailbox = mailbox;
    this.#events = events;
    this.#accepted = mailbox.whenFull === 'wait' ? ACCEPTED : undefined;
  }

  get depth(): number {
    return this.#mailbox.depth;
  }

  get waiting(): number {
    return this.#mailbox.waiting;
  }

  get rejected(): number {
    return this.#rejected;
  }

  get deadLetters(): number {
    return this.#deadLetters;
  }

  /** Throws MailboxFullError, or returns a promise if the mailbox makes senders wait. */
  admit(entry: Entry<M>): Promise<void> | undefined {
    if (this.#closed) return this.#turnAway(entry);
    const admission = this.#mailbox.add(entry);
    return admission === STORED ? this.#accepted : this.#overflow(admission);
  }

  /** Removes and returns the oldest entry. `depth` must be > 0. */
  take(): Entry<M> {
    return this.#mailbox.take();
  }

  /** Refuses new entries. Keeps stored entries and those of waiting senders. */
  close(): void {
    this.#closed = true;
  }

  /** Turns all entries, including those of waiting senders, into dead letters. */
  discard(): void {
    for (const entry of this.#mailbox.empty(() => new ActorStoppedError(this.#actorId))) this.#lose(entry, 'stopped');
  }

  deadLetter(reason: DeadLetterReason, message: unknown): void {
    this.#deadLetters++;
    this.#events.deadLetter(this.#actorId, reason, message);
  }

  #turnAway(entry: Entry<M>): Promise<void> | undefined {
    this.#lose(entry, 'stopped');
    return this.#accepted && handled(Promise.reject(new ActorStoppedError(this.#actorId)));
  }

  #overflow(admission: Admission<Entry<M>>): Promise<void> | undefined {
    switch (admission.kind) {
      case 'stored':
        return this.#accepted;
      case 'waiting':
        return handled(admission.accepted);
      case 'dropped':
        this.#lose(admission.entry, 'mailbox-full');
        return undefined;
      case 'rejected': {
        this.#rejected++;
        this.#events.totals.rejected++;
        throw new MailboxFullError(this.#actorId, this.#mailbox.capacity);
      }
    }
  }

  #lose(entry: Entry<M>, reason: 'stopped' | 'mailbox-full'): void {
    if (!(entry instanceof Envelope)) {
      this.deadLetter(reason, entry);
      return;
    }
    // An ask that expired in the mailbox is a dead letter already.
    if (entry.ask.expired) return;
    const full = reason === 'mailbox-full';
    entry.ask.abandon(full ? new MailboxFullError(this.#actorId, this.#mailbox.capacity) : new ActorStoppedError(this.#actorId));
    this.deadLetter(reason, entry.message);
  }
}

/** Marks a rejection as handled. Senders may ignore it, because there is a dead letter. */
function handled(promise: Promise<void>): Promise<void> {
  promise.catch(ignore);
  return promise;
}
