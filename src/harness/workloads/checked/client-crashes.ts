// Handles errors that the libraries of users' clients throw outside any call.

import { failureOf, stackOf } from '../function-errors.ts';
import { isHandedOver, ownedBy, type StrayErrorOwner } from '../stray-errors.ts';
import { type LateErrorListener, UserCall } from '../user-call.ts';

/**
 * Maximum number of distinct errors that are kept. Further errors are only counted. Without a limit, errors whose messages all
 * differ would fill the memory.
 */
const MAX_KINDS = 5;

/** Collects the errors that one load's clients threw outside their calls, to report them in the run's notes. */
export class ClientCrashes {
  readonly #load: string;
  readonly #kinds = new Map<string, string | undefined>();
  #count = 0;

  constructor(load: string) {
    this.#load = load;
  }

  readonly add = (error: unknown): void => {
    const { code, message } = failureOf(error);
    const kind = `${code}: ${message}`;
    this.#count++;
    if (this.#kinds.size < MAX_KINDS && !this.#kinds.has(kind))
      this.#kinds.set(kind, error instanceof Error ? stackOf(error) : undefined);
  };

  get notes(): string[] {
    if (this.#count === 0) return [];
    const errors = [...this.#kinds].map(([kind, stack]) =>
      stack === undefined ? kind : `${kind} (${stack.replaceAll('\n', ', ')})`,
    );
    const times = this.#count === 1 ? 'once' : `${this.#count} times`;
    return [
      `clients of loads.${this.#load} threw an unhandled error between operations ${times}, and were replaced: ${errors.join('; ')}. Handle such errors in the client, for example with a listener for 'error'`,
    ];
  }
}

/** Receives one client's stray errors: those thrown outside its calls, and those of requests that it did not await. */
export class Guard implements StrayErrorOwner {
  readonly #crashes: ClientCrashes;
  #interrupt: ((error: unknown) => void) | undefined;
  #call: UserCall | undefined;
  hasCrashed = false;
  onCrash: (() => void) | undefined;

  constructor(crashes: ClientCrashes) {
    this.#crashes = crashes;
  }

  /**
   * Runs `work`, and also rejects if a stray error occurs meanwhile.
   * @param onLate receives the error of a request that nothing awaited, if that request fails after `work` has ended
   */
  async run<T>(work: () => Promise<T>, onLate: LateErrorListener): Promise<T> {
    const call = (this.#call = new UserCall(onLate));
    try {
      const result = await new Promise<T>((resolve, reject) => {
        this.#interrupt = reject;
        ownedBy(this, work).then(resolve, reject);
      });
      await call.verify();
      call.end('succeeded');
      return result;
    } catch (error) {
      call.end('failed');
      throw error;
    }
  }

  caught(error: unknown, promise: Promise<unknown> | undefined): void {
    // A failed request of the built-in `http` client does not mean that the client is broken.
    if (promise !== undefined && isHandedOver(error)) return this.#call?.caught(error, promise);
    this.hasCrashed = true;
    this.#crashes.add(error);
    this.#interrupt?.(error);
    this.onCrash?.();
  }

  handled(promise: Promise<unknown>): void {
    this.#call?.handled(promise);
  }

  rejecting(): void {
    this.#call?.rejecting();
  }

  /** Ignores request errors from now on, because the requests are about to be cancelled. */
  close(): void {
    this.#call = undefined;
  }
}
