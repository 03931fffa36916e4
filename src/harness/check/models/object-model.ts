// Builds checker models from a function that applies one operation to a state.

import type { Effect, Machine, Model, Role } from './model.ts';
import { describeValue, ILLEGAL, Interner } from './model.ts';
import type { Operation } from '../operation.ts';

export interface ObjectDefinition<State> {
  readonly name: string;
  readonly initial: State;
  /** @throws HistoryStructureError for a function or value that the object does not know */
  readonly role: (operation: Operation) => Role;
  /** Whether an operation is possible in every state, and so proves nothing. Default: false. */
  readonly isBlind?: (operation: Operation) => boolean;
  /** Whether an operation never changes the state. */
  readonly observes: (operation: Operation) => boolean;
  /** Returns the next state, or undefined if the operation is impossible. States are compared by value. */
  readonly step: (state: State, operation: Operation) => State | undefined;
  readonly describe: (operation: Operation) => string;
}

export function roleOfChange({ outcome }: Operation): Role {
  return outcome === 'ok' ? 'required' : outcome === 'unknown' ? 'optional' : 'ignored';
}

export function objectModel<State>(definition: ObjectDefinition<State>): Model {
  const { name, role, describe, isBlind = () => false } = definition;
  return { name, role, describe, isBlind, compile: (operations) => new ObjectMachine(definition, operations) };
}

class ObjectMachine<State> implements Machine {
  readonly initial: number;
  readonly flow = undefined;
  readonly #definition: ObjectDefinition<State>;
  readonly #operations: readonly Operation[];
  readonly #states = new Interner();
  readonly #symbols: Int32Array;
  /** Caches the next state for each step, keyed by `state * operations.length + symbol`. */
  readonly #steps = new Map<number, number>();

  constructor(definition: ObjectDefinition<State>, operations: readonly Operation[]) {
    this.#definition = definition;
    this.#operations = operations;
    this.initial = this.#states.intern(definition.initial);
    const symbols = new Interner();
    this.#symbols = Int32Array.from(operations, ({ f, input, output, outcome }) =>
      symbols.intern([f, input ?? null, outcome === 'ok' ? (output ?? null) : null, outcome === 'ok']),
    );
  }

  step(state: number, operation: number): number {
    const step = state * this.#operations.length + this.symbol(operation);
    let next = this.#steps.get(step);
    if (next === undefined) {
      const after = this.#definition.step(this.#states.value(state) as State, this.#operations[operation] as Operation);
      next = after === undefined ? ILLEGAL : this.#states.intern(after);
      this.#steps.set(step, next);
    }
    return next;
  }

  effect(operation: number): Effect {
    return this.#definition.observes(this.#operations[operation] as Operation) ? 'none' : 'update';
  }

  symbol(operation: number): number {
    return this.#symbols[operation] as number;
  }

  helpful(operations: readonly number[]): readonly boolean[] {
    return operations.map((operation) => this.effect(operation) !== 'none');
  }

  startStates(): undefined {
    return undefined;
  }

  describeState(state: number): string {
    return describeValue(this.#states.value(state));
  }
}
