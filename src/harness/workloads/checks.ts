import type { Operation } from '../history/operation.ts';

/**
 * One recorded operation, as it is passed to your check.
 * @remarks The types of its `input` and `output` depend on the workload.
 */
export interface RecordedOperation extends Operation {
  // oxlint-disable-next-line typescript/no-explicit-any
  readonly input: any;
  // oxlint-disable-next-line typescript/no-explicit-any
  readonly output: any;
}

export interface CheckedOperation extends RecordedOperation {
  /**
   * Kind of the operation's workload, such as 'registers'.
   * @remarks It decides the meaning of the operation's key, values and function.
   */
  readonly workload: string;
}

/**
 * A check passes if it returns undefined, true or an empty list. It reports a violation by returning a string that says what is
 * wrong, a list of offending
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
 * A check function receives `history`, the operations that correctness workloads such as `registers` have recorded. If
 * an assertion from node:assert fails in the function, the run reports a correctness violation. If the function throws
 * any other error, correctness is undecided.
 * @remarks The operations are grouped by workload, and sorted by start time within each group.
 */
export type CheckFunction = (history: readonly CheckedOperation[]) => CheckAnswer | Promise<CheckAnswer>;

/**
 * A sequential model describes how an object, such as a register, behaves when it executes one operation at a time. The
 * operations on each key must be linearizable under that model.
 * @remarks They are if they can be put in an order that the model allows, with each taking effect between its call and its
 * return.
 */
export interface SequentialModel {
  /** The kind of the workload to check. Required if the loads have several checked kinds. */
  readonly workload?: string;
  /** The initial state, as JSON. */
  readonly init: unknown;
  /**
   * Returns the state after an operation, or undefined if its result is impossible in this state. `output` is undefined
   * for operations with an unknown outcome. Failed operations are left out.
   * @remarks The function may change `state`.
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
