import { AsyncLocalStorage } from 'node:async_hooks';
import { RingQueue } from '../../runtime/ring-queue.ts';

export interface Runnable {
  /** Handles about `limit` messages at most and returns their number. Never throws. */
  run(limit: number): number;
}

/** Number of messages that one actor may handle before the next one gets its turn. */
const SLICE = 32;

/**
 * Runs all actors from one queue in a microtask, so that a message usually costs no scheduling.
 * Microtasks run before any I/O, and busy actors would starve it. So the queue continues in a
 * setImmediate after every `messagesPerTurn` messages, even if it was empty in between.
 */
export class Dispatcher {
  readonly #messagesPerTurn: number;
  readonly #ready = new RingQueue<Runnable>();
  #armed = false;
  #remaining: number;
  // Bound to the creator's async context. Handlers would otherwise inherit that of some sender.
  readonly #drain = AsyncLocalStorage.bind(() => this.#runReady());
  readonly #drainInNewTurn = AsyncLocalStorage.bind(() => {
    this.#remaining = this.#messagesPerTurn;
    this.#runReady();
  });

  constructor(messagesPerTurn: number) {
    this.#messagesPerTurn = messagesPerTurn;
    this.#remaining = messagesPerTurn;
  }

  /** Queues `runnable` for one run. It must not be in the queue already. */
  ready(runnable: Runnable): void {
    this.#ready.push(runnable);
    if (this.#armed) return;
    this.#armed = true;
    this.#arm();
  }

  #arm(): void {
    if (this.#remaining > 0) queueMicrotask(this.#drain);
    else setImmediate(this.#drainInNewTurn);
  }

  #runReady(): void {
    while (this.#ready.length > 0 && this.#remaining > 0) {
      const handled = (this.#ready.shift() as Runnable).run(Math.min(this.#remaining, SLICE));
      // A hook or a restart counts as one message, because an endless loop of them must yield too.
      this.#remaining -= Math.max(1, handled);
    }
    this.#armed = this.#ready.length > 0;
    if (this.#armed) this.#arm();
  }
}
