// Checks timestamps, sequence numbers and fencing tokens: a later request must get a higher number.

import { checkByKey } from '../linearizability/by-key.ts';
import { largeNumberIn } from '../../history/value.ts';
import { describeValue } from '../models/model.ts';
import { HistoryStructureError, type Operation } from '../operation.ts';
import { type CheckerVerdict, contradicted } from '../verdict.ts';
import { type Checker, listed } from './checker.ts';
import { REMEDIES } from '../remedies.ts';
import { conclude, noEvidence } from '../conclude.ts';

export const timestamps: Checker = {
  model: 'timestamps',
  examine: () => listed(async (operations) => [await checkByKey(operations, checkTimestamps)]),
};

/**
 * Operations that overlap may get their numbers in any order, but not the same number.
 * @throws HistoryStructureError for a result that is not a number
 */
function checkTimestamps(operations: readonly Operation[]): CheckerVerdict {
  const answered = operations.filter(({ outcome }) => outcome === 'ok');
  const examined = { checker: 'timestamps', counts: { timestamps: answered.length } };
  const ended = answered.toSorted((a, b) => a.returnedAt - b.returnedAt);
  let next = 0;
  let highest: Operation | undefined;
  const owners = new Map<number | bigint, Operation>();
  for (const later of answered) {
    for (let other = ended[next]; other !== undefined && other.returnedAt < later.calledAt; other = ended[++next])
      if (highest === undefined || numberOf(other) > numberOf(highest)) highest = other;
    if (highest !== undefined && numberOf(highest) >= numberOf(later))
      return {
        ...examined,
        ...contradicted(
          `${describeValue(later.output)} was given out after ${describeValue(highest.output)}`,
          [highest, later],
          describe,
        ),
      };
    const owner = owners.get(numberOf(later));
    owners.set(numberOf(later), later);
    if (owner !== undefined)
      return { ...examined, ...contradicted(`${describeValue(later.output)} was given out twice`, [owner, later], describe) };
  }
  const gaps = [answered.length === 0 && noEvidence('no timestamp was given out', REMEDIES.moreOperations)];
  return { ...examined, ...conclude(undefined, gaps) };
}

function describe({ f, output }: Operation): string {
  return `${f} -> ${describeValue(output)}`;
}

function numberOf({ index, output }: Operation): number | bigint {
  if (typeof output === 'number') return output;
  const large = typeof output === 'string' ? largeNumberIn(output) : undefined;
  if (large !== undefined) return large;
  throw new HistoryStructureError(index, `a timestamp must be a number, not ${describeValue(output)}`);
}
