// Compares the failures, response bytes and calls of each request between two results.

import type { RequestComparison, RequestQuantity } from '../../result/documents/comparison.ts';
import { countLimit, findCountCauses } from './count-rule.ts';
import { countsOfRow, type IdentifiedRow, nameRow } from './row-figures.ts';

/** Failures rose much if their share doubled and rose by `SOME_MORE` percentage points, or if it rose by `MUCH_MORE`. */
const SOME_MORE = 1;
const MUCH_MORE = 10;

/** Sizes that differ by less than this share count as the same, because ids and dates vary in length. */
const SIZE_NOISE = 0.1;
/** A mean over all requests varies with their mix. */
const CALL_NOISE = 0.5;

/** Failures are in percent. The other quantities have the limits of the gate. */
export function isMuchMore(quantity: RequestQuantity, base: number, head: number): boolean {
  if (quantity !== 'failures') return head > countLimit(quantity, base);
  return head - base >= (head >= 2 * base ? SOME_MORE : MUCH_MORE);
}

export function compareRequestCounts(scenario: string, before: IdentifiedRow, after: IdentifiedRow): RequestComparison[] {
  const ofHead = countsOfRow(after);
  return [...countsOfRow(before)].flatMap(([quantity, base]): RequestComparison[] => {
    const head = ofHead.get(quantity);
    if (head === undefined || (base + head === 0 && quantity !== 'failures')) return [];
    const verdict = judgeCount(quantity, base, head);
    const causes =
      quantity === 'failures' || verdict === 'same' || before.route === undefined || after.route === undefined
        ? []
        : findCountCauses(before.route, after.route, quantity, Math.sign(head - base));
    return [{ scenario, ...nameRow(after), quantity, base, head, verdict, ...(causes.length > 0 && { causes }) }];
  });
}

function judgeCount(quantity: RequestQuantity, base: number, head: number): RequestComparison['verdict'] {
  if (isMuchMore(quantity, base, head)) return 'more';
  if (isMuchMore(quantity, head, base)) return 'fewer';
  const noise = quantity === 'statements' || quantity === 'calls' ? CALL_NOISE : Math.max(CALL_NOISE, SIZE_NOISE * base);
  return quantity !== 'failures' && Math.abs(head - base) > noise ? 'changed' : 'same';
}
