// The events of one WebSocket or gRPC stream. A listener may wait for a request, so later events queue behind it.

import { inTurn } from '../rewriting/waiting.ts';
import type { ScriptUser, UserHost } from '../user.ts';

export type EventListener = (...args: unknown[]) => unknown;

export class ScriptEvents {
  readonly #user: ScriptUser;
  readonly #host: UserHost;
  readonly #listeners = new Map<unknown, EventListener[]>();
  #last: Promise<unknown> = Promise.resolve();

  constructor(user: ScriptUser, host: UserHost) {
    this.#user = user;
    this.#host = host;
  }

  on(name: unknown, listener: unknown): void {
    if (typeof listener !== 'function') throw new TypeError(`the listener of '${String(name)}' must be a function`);
    this.#listeners.set(name, [...(this.#listeners.get(name) ?? []), listener as EventListener]);
  }

  /** Calls the listeners that exist when it is the event's turn. Resolves when they have returned. */
  emit(name: string, ...args: unknown[]): Promise<void> {
    return this.dispatch(() => this.call(name, args));
  }

  /** Calls the listeners at once, from a callback of `dispatch`. */
  call(name: string, args: readonly unknown[]): unknown {
    return inTurn(
      (this.#listeners.get(name) ?? []).values(),
      (listener) => listener(...args),
      () => {},
      () => {},
    );
  }

  dispatch(callback: () => unknown): Promise<void> {
    const called = this.#last.then(() => this.#user.dispatch(callback, this.#host));
    this.#last = called;
    return called;
  }
}
