// Handles stray errors (thrown by a user's code outside any call) that belong to no running operation. Each becomes a failed
// operation of its load.

import type { Driver, FailureListener } from './driver.ts';
import { reportUncaught } from './error-sources.ts';
import { failureOf, StackTraces } from './function-errors.ts';
import type { Measures } from './measures.ts';
import { catchStrayErrors, ownedBy, type StrayErrorListener, type StrayErrorOwner } from './stray-errors.ts';
import { UnhandledError } from './user-call.ts';

/** How long errors from the users' timers and promises still count after the last operation of a run. */
export const LATE_FAILURE_WAIT_MS = 100;

export class LateFailures<Operation> implements StrayErrorOwner {
  readonly #load: string;
  readonly #measures: Measures | undefined;
  readonly #stacks = new StackTraces();
  #listener: FailureListener<Operation> | undefined;
  /** The operation that began last. Errors that cannot be traced to an operation are listed under its name. */
  #latest: Operation | undefined;
  /** The first error that could not be counted, because no load was running. */
  #uncounted: Error | undefined;

  constructor(load: string, measures?: Measures) {
    this.#load = load;
    this.#measures = measures;
  }

  /** Records that an operation begins. An error from before the load is counted with the first operation. */
  began(operation: Operation): void {
    const early = this.#latest === undefined ? this.#uncounted : undefined;
    this.#latest = operation;
    if (early === undefined) return;
    this.#uncounted = undefined;
    this.add(early);
  }

  add(error: Error, given?: Operation): void {
    const operation = given ?? this.#latest;
    if (this.#listener === undefined || operation === undefined) {
      this.#uncounted ??= error;
      return;
    }
    reportUncaught(error, this.#load, this.#measures);
    const failure = failureOf(error);
    const stack = this.#stacks.first(this.#load, failure, error);
    this.#listener(operation, { ...failure, ...(stack !== undefined && { stack }) });
  }

  readonly caught: StrayErrorListener = (error, promise) =>
    this.add(error instanceof UnhandledError ? error : new UnhandledError(error, promise !== undefined));

  /** See `Driver.watchFailures`. */
  watch(listener: FailureListener<Operation> | undefined): void {
    this.#listener = listener;
  }

  /** Catches the stray errors of this thread, until the returned function is called. */
  catchStrayErrors(): () => void {
    // Register with the lowest priority, so that clients of checked workloads get errors without an owner first. Those clients
    // expect such errors during faults, from connections that their module has opened.
    return catchStrayErrors(this.caught, 'last');
  }

  notes(): string[] {
    if (this.#uncounted === undefined) return [];
    return [
      `a function of loads.${this.#load} threw after the load had ended, so no statistic counts the error: ${this.#uncounted.message}. Await all work that the function starts`,
    ];
  }
}

/** Wraps the driver of a workload with functions such as `request` or `check`. Each stray error fails one more operation. */
export function countStrayErrors<Operation>(driver: Driver<Operation>, load: string): Driver<Operation> {
  const late = new LateFailures<Operation>(load);
  const stopCatching = late.catchStrayErrors();
  const begin = <T>(operation: Operation, work: () => T): T => {
    late.began(operation);
    return ownedBy(late, work);
  };
  const send: Driver<Operation>['send'] = (operation, caller) => begin(operation, () => driver.send?.(operation, caller));
  return {
    invoke: (operation, signal, timeoutMs) => begin(operation, () => driver.invoke(operation, signal, timeoutMs)),
    ...(driver.send !== undefined && { send }),
    saturate: driver.saturate,
    answerOfPausing: (operation) => driver.answerOfPausing?.(operation),
    cutOff: (operation) => driver.cutOff?.(operation),
    loadEnded: () => driver.loadEnded?.(),
    runsUserCode: true,
    watchFailures(listener) {
      late.watch(listener);
      driver.watchFailures?.(listener);
    },
    notes: () => [...late.notes(), ...(driver.notes?.() ?? [])],
    async close() {
      await driver.close?.();
      stopCatching();
    },
  };
}
