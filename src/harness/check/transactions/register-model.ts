// Several registers as one object, for the general search for a linearization. It needs no unique values.

import { nameOf } from '../../history/value.ts';
import { describeValue, keyOf, type Model } from '../models/model.ts';
import { objectModel, roleOfChange } from '../models/object-model.ts';
import type { Operation } from '../operation.ts';
import type { RegisterValues } from './accesses.ts';
import { stepsOf } from './steps.ts';

type State = Readonly<Record<string, unknown>>;

/** Lets all operations overlap, so that a linearization is any serial order. */
export function withoutTime(operations: readonly Operation[]): Operation[] {
  const { length } = operations;
  return operations.map((operation, at) => {
    // Final reads still follow all writes.
    if (operation.isFinal === true) return { ...operation, calledAt: 2 * length + at, returnedAt: 3 * length + at };
    return { ...operation, calledAt: at, returnedAt: Number.isFinite(operation.returnedAt) ? length + at : operation.returnedAt };
  });
}

export function multiRegisterModel({ initial = null, nilIsUnknown = false }: RegisterValues): Model {
  return objectModel<State>({
    name: 'registers',
    initial: {},
    role: (operation) => {
      const isRead = stepsOf(operation).every(([f]) => f === 'r');
      if (isRead) return operation.outcome === 'ok' ? 'required' : 'ignored';
      return roleOfChange(operation);
    },
    observes: (operation) => stepsOf(operation).every(([f]) => f === 'r'),
    step: (state, operation) => {
      let next = state;
      for (const [f, key, value] of stepsOf(operation)) {
        const name = nameOf(key);
        if (f === 'w') next = { ...next, [name]: value };
        else if ((operation.outcome === 'ok' || operation.f === 'cas') && !(value === null && nilIsUnknown)) {
          const held = Object.hasOwn(next, name) ? next[name] : initial;
          if (keyOf(held) !== keyOf(value)) return undefined;
        }
      }
      return next;
    },
    describe: (operation) => describeValue(stepsOf(operation), 200),
  });
}
