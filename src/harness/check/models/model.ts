// Defines objects for the linearizability checker, with small integers as states.

import { isSet } from '../../history/value.ts';
import type { SearchOutcome } from '../conclude.ts';
import type { Operation } from '../operation.ts';

/** The result of `Machine.step` for an operation that is not possible in the given state. */
export const ILLEGAL = -1;

/**
 * How an operation affects the state. `none`: it only observes. `overwrite`: it is always possible,
 * and the old state does not matter. `update`: anything else.
 */
export type Effect = 'none' | 'overwrite' | 'update';

/**
 * How a checker treats an operation. `required`: it happened. `optional`: it may have happened.
 * `ignored`: it did not happen, or has no effect and shows nothing.
 */
export type Role = 'required' | 'optional' | 'ignored';

/** The state that each operation produces or needs. Only models in which those states are known in advance have it. */
export interface Flow {
  /** Number of states. They are numbered from 0. */
  readonly states: number;
  /** State that each operation leads to, or -1 if it changes nothing. */
  readonly produces: Int32Array;
  /** The only state in which each operation is possible, or -1 if there are several. */
  readonly observes: Int32Array;
}

/** A model applied to a list of operations. An operation is named by its position in that list. */
export interface Machine {
  readonly initial: number;
  /** Returns the state after `operation`, or ILLEGAL. Must be deterministic. */
  step(state: number, operation: number): number;
  effect(operation: number): Effect;
  /** Returns the same number for operations with the same effect. */
  symbol(operation: number): number;
  /**
   * For each of `operations`, whether it could make one of the operations in `among` possible. An operation that could not is
   * safe to leave out, because it can never turn a violation into a valid history. May return true when unsure.
   */
  helpful(operations: readonly number[], among: readonly number[]): readonly boolean[];
  /**
   * Lets the search detect a dead end early: leaving a state that some operation still needs and that no operation can restore.
   */
  readonly flow: Flow | undefined;
  /** Returns states that cover every possible start. Undefined if there are infinitely many. */
  startStates(): readonly number[] | undefined;
  /** Returns the state as readable text. Undefined if the state represents many values. */
  describeState(state: number): string | undefined;
}

/** Operations that cannot be ordered. */
export interface Conflict {
  /** The fact that a reader needs to see that. */
  readonly note: string;
  readonly required: readonly Operation[];
  /** Operations that need not be part of the order, but could have helped. */
  readonly optional: readonly Operation[];
  /** The operation that is reported as impossible. */
  readonly stuck: Operation;
}

/** A decision in progress. It yields the number of its steps now and then, so that a time limit can stop it. */
export type Deciding = Generator<number, Exclude<SearchOutcome, 'impossible'> | Conflict>;

export interface Model {
  readonly name: string;
  /** @throws HistoryStructureError for a function or value that the model does not know */
  role(operation: Operation): Role;
  /** Whether an operation is possible in every state and proves nothing. Default: false. */
  readonly isBlind?: (operation: Operation) => boolean;
  /**
   * Decides the operations on one key by what is special about the model. The general search runs only if this gives up. Both
   * lists are sorted by call.
   */
  readonly decide?: (required: readonly Operation[], optional: readonly Operation[]) => Deciding;
  compile(operations: readonly Operation[]): Machine;
  describe(operation: Operation): string;
}

/** Maps values to small integers. Values with equal JSON get the same number. */
export class Interner {
  readonly #numbers = new Map<unknown, number>();
  readonly #values: unknown[] = [];

  intern(value: unknown): number {
    const key = keyOf(value);
    let number = this.#numbers.get(key);
    if (number === undefined) {
      number = this.#values.length;
      this.#numbers.set(key, number);
      this.#values.push(value);
    }
    return number;
  }

  /** Returns the number of a value, or undefined if it was never interned. */
  find(value: unknown): number | undefined {
    return this.#numbers.get(keyOf(value));
  }

  get size(): number {
    return this.#values.length;
  }

  value(number: number): unknown {
    return this.#values[number];
  }
}

/** Returns a key that is equal (===) for equal values. A collection never equals a string. */
export function keyOf(value: unknown): unknown {
  return typeof value === 'object' && value !== null ? `\u0000${JSON.stringify(value, inOrder)}` : value;
}

/** A JSON.stringify replacer that sorts maps and sets, because their order does not matter. */
function inOrder(_key: string, value: unknown): unknown {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return value;
  if (isSet(value)) return { '#set': value['#set'].map((element) => JSON.stringify(element, inOrder)).sort() };
  return Object.fromEntries(Object.entries(value).sort(([a], [b]) => (a < b ? -1 : 1)));
}

/** Returns a value as readable text, with at most about `limit` characters. */
export function describeValue(value: unknown, limit = 60): string {
  const text =
    value === null || value === undefined ? 'nil' : isSet(value) ? `#${JSON.stringify(value['#set'])}` : JSON.stringify(value);
  // Keep the end of a long text. In a history of appends, the end is the newest part.
  return text.length <= limit ? text : `...${text.slice(text.length - limit)}`;
}
