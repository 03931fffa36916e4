import { type Exclusion, EXCLUSIONS } from '../../history/promises.ts';
import { checkLock } from '../invariants/lock.ts';
import { OperationStore } from '../linearizability/operation-store.ts';
import type { Checker, Examination } from './checker.ts';

export const lock: Checker<Exclusion> = {
  model: 'lock',
  examine: () => examine('exclusive'),
  weaker: EXCLUSIONS,
  examineWeaker: ({ consistency }) => examine(consistency),
};

function examine(promise: Exclusion): Examination {
  const sink = new OperationStore();
  return { sink, check: async () => [checkLock(sink, promise)] };
}
