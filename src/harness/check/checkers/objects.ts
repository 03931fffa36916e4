// Checkers for small objects. They search for a valid order of the operations.

import { kvModel } from '../models/kv.ts';
import { semaphoreModel, versionedRegisterModel } from '../models/objects.ts';
import { OperationStore } from '../linearizability/operation-store.ts';
import { type Checker, linearizable, undecidable } from './checker.ts';

export const versionedRegister: Checker = {
  model: 'versioned-register',
  examine: ({ initial: [first], nilReadIsUnknown }) =>
    linearizable(
      new OperationStore(),
      startsOf(first ?? null).map((start) => versionedRegisterModel(start, nilReadIsUnknown)),
    ),
};

/** Returns the possible initial states. `initial` is either a value at any version, or [version, value]. */
function startsOf(initial: unknown): { readonly version: number | null; readonly value: unknown }[] {
  const isVersioned = Array.isArray(initial) && initial.length === 2 && Number.isSafeInteger(initial[0]);
  if (!isVersioned) return [{ version: null, value: initial }];
  // A pair is ambiguous: it may be [version, value], or the value itself in a register that holds pairs.
  return [
    { version: initial[0] as number, value: initial[1] },
    { version: 0, value: initial },
  ];
}

export const kv: Checker = {
  model: 'kv',
  canShareKeys: true,
  examine: ({ share }) => linearizable(new OperationStore(false, share), [kvModel()]),
};

export const mutex: Checker = {
  model: 'mutex',
  examine: () => linearizable(new OperationStore(), [semaphoreModel('mutex', 1)]),
};

export const semaphore: Checker = {
  model: 'semaphore',
  examine: ({ initial: [first] }) =>
    typeof first === 'number'
      ? linearizable(new OperationStore(), [semaphoreModel('semaphore', first)])
      : undecidable("the semaphore's number of permits is not known: give it with --initial N"),
};
