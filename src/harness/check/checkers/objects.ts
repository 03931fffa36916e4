// Checkers for small objects. They search for a valid order of the operations.

import { kvModel } from '../kv.ts';
import { semaphoreModel, versionedRegisterModel } from '../objects.ts';
import { OperationStore } from '../operation-store.ts';
import { type Checker, linearizable, undecidable } from './checker.ts';

export const versionedRegister: Checker = {
  model: 'versioned-register',
  examine: ({ initial: [first] }) => linearizable(new OperationStore(), [versionedRegisterModel(first ?? null)]),
};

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
      : undecidable('the number of permits is not known: --initial N'),
};
