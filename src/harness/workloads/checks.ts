import type { Operation } from '../history/operation.ts';

/** An operation, as a check sees it. Only its workload knows the types of argument and result. */
export interface RecordedOperation extends Operation {
  // oxlint-disable-next-line typescript/no-explicit-any
  readonly input: any;
  // oxlint-disable-next-line typescript/no-explicit-any
  readonly output: any;
}

export interface CheckedOperation extends RecordedOperation {
  /**
   * Kind of the operation's workload, such as 'registers'. It decides the meaning of the operation's key, values and function.
   */
  readonly workload: string;
}

/**
 * A check passes if it returns undefined, true or an empty list. A check is violated if it returns a reason, a list of offending
 * operations, false, null, 0 or NaN.
 */
export type CheckAnswer =
  | undefined
  | void
  | boolean
  | string
  | readonly Operation[]
  | { readonly reason: string; readonly operations?: readonly Operation[] };

/**
 * Checks the operations of all checked workloads. `history` is grouped by workload, and each group is in the order in which its
 * operations began. A failed assertion (node:assert) is a violation. Any other error makes the verdict `unknown`.
 */
export type CheckFunction = (history: readonly CheckedOperation[]) => CheckAnswer | Promise<CheckAnswer>;

/**
 * A model of an object that executes one operation at a time. A history is linearizable if its operations have an order in which
 * every step is possible, and each takes effect between call and return. Each key is an object of its own.
 */
export interface SequentialModel {
  /** The kind of the workload to check. Required if the loads have several checked kinds. */
  readonly workload?: string;
  /** The initial state, as JSON. */
  readonly init: unknown;
  /**
   * Returns the state after an operation, or undefined if its result is impossible in this state. The function may change
   * `state`. `output` is undefined for operations with an unknown outcome. Failed operations are left out.
   */
  // oxlint-disable-next-line typescript/no-explicit-any -- the state is whatever `init` is.
  readonly step: (state: any, operation: RecordedOperation) => unknown;
}

export type Check = CheckFunction | SequentialModel;

/** A check as plain data. Its function is in the scenario's module. */
export type ValidCheck =
  | { readonly kind: 'function' }
  /** `workload` is undefined if the loads have only one checked kind. */
  | { readonly kind: 'model'; readonly workload: string | undefined };
