import { checkByKey } from '../linearizability/by-key.ts';
import { checkUniqueIds } from '../invariants/unique-ids.ts';
import { type Checker, listed } from './checker.ts';

export const uniqueIds: Checker = {
  model: 'unique-ids',
  examine: () => listed(async (operations) => [await checkByKey(operations, checkUniqueIds)]),
};
