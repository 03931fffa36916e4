// Holds the values that follow asynchronous work. They share one AsyncLocalStorage, because entering and leaving a storage copies
// a map each time, and every iteration of a flow sets both values.

import { AsyncLocalStorage } from 'node:async_hooks';

export interface AsyncScope {
  /** The trace context, whose type telemetry/current-context.ts knows. */
  readonly trace: unknown;
  /** The receiver of uncaught errors, whose type harness/workloads/stray-errors.ts knows. */
  readonly owner: unknown;
}

const storage = new AsyncLocalStorage<AsyncScope>();
const EMPTY: AsyncScope = { trace: undefined, owner: undefined };

export function currentScope(): AsyncScope {
  return storage.getStore() ?? EMPTY;
}

/** Runs `work`, and everything asynchronous that it starts, in `scope`. */
export function runInScope<T>(scope: AsyncScope, work: () => T): T {
  return storage.run(scope, work);
}
