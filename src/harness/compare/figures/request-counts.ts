// Compares the failures, response bytes and calls of each request between recorded results.

import { largestOf, quantileOf } from '../../../runtime/intervals.ts';
import { medianOf } from '../../../runtime/median.ts';
import { unpackSamples } from '../../result/parts/samples.ts';
import { compareSamples, describeRisen, findDirection } from './compare-samples.ts';
import { countLimit, findCountCauses } from './count-rule.ts';
import { countsOfRow, type IdentifiedRow, nameRow, type RecordedCount } from './row-figures.ts';
import type { RecordedCountRow, RequestQuantity } from '../../result/documents/recorded-rows.ts';
import { unitOfQuantity } from '../../result/documents/trends.ts';

/** Failures rose much if their share doubled and rose by `SOME_MORE` percentage points, or if it rose by `MUCH_MORE`. */
const SOME_MORE = 1;
const MUCH_MORE = 10;

/** Sizes that differ by less than this share count as the same, because ids and dates vary in length. */
const SIZE_NOISE = 0.1;
/** A mean over all requests varies with their mix. */
const CALL_NOISE = 0.5;

export type RecordedChange = Pick<RecordedCountRow, 'base' | 'head' | 'verdict' | 'reason' | 'hasMoved'>;

/** Both values are in percent. */
export function failsMuchMore(base: number, head: number): boolean {
  return head - base >= (head >= 2 * base ? SOME_MORE : MUCH_MORE);
}

/** Compares one count between two sets of results, with the limits of the gate. */
export function compareRecorded(
  quantity: RequestQuantity,
  earlier: readonly RecordedCount[],
  later: readonly RecordedCount[],
): RecordedChange {
  const base = medianOf(earlier.map(({ value }) => value));
  const head = medianOf(later.map(({ value }) => value));
  if (quantity === 'failures')
    return { base, head, verdict: failsMuchMore(base, head) ? 'slower' : failsMuchMore(head, base) ? 'faster' : 'same' };
  // A result without samples may have had costly requests too, so both sides then have only their medians.
  const hasSamples = [...earlier, ...later].every(({ samples }) => samples !== undefined);
  const before = hasSamples ? earlier.flatMap(listValues) : [base];
  const after = hasSamples ? later.flatMap(listValues) : [head];
  const limitFor = (value: number): number => countLimit(quantity, value);
  const { change } = compareSamples({ before, after }, limitFor);
  if (change?.risen !== undefined && (change.isCertain || change.head > limitFor(largestOf(before)))) {
    const reason = `${describeRisen(change.risen, after.length)}${change.isCertain ? '' : `, and in none of ${before.length} before`}`;
    return { base: change.base, head: change.head, verdict: 'slower', reason };
  }
  // The median of a count with two usual values, as behind a cache, jumps by chance.
  const overlaps = quantileOf(after, 0) <= largestOf(before) && quantileOf(before, 0) <= largestOf(after);
  const highest = findDirection({ base: largestOf(before), head: largestOf(after) }, limitFor);
  if (change?.isCertain !== true && overlaps && highest === 'same') return { base, head, verdict: 'same' };
  const verdict = findDirection({ base, head }, limitFor);
  const noise = quantity === 'statements' || quantity === 'calls' ? CALL_NOISE : Math.max(CALL_NOISE, SIZE_NOISE * base);
  return { base, head, verdict, ...(verdict === 'same' && Math.abs(head - base) > noise && { hasMoved: true }) };
}

export function listValues({ value, samples }: RecordedCount): number[] {
  return samples === undefined ? [value] : unpackSamples(samples);
}

export function compareRequestCounts(scenario: string, before: IdentifiedRow, after: IdentifiedRow): RecordedCountRow[] {
  const ofHead = countsOfRow(after);
  return [...countsOfRow(before)].flatMap(([quantity, earlier]): RecordedCountRow[] => {
    const later = ofHead.get(quantity);
    if (later === undefined) return [];
    const change = compareRecorded(quantity, [earlier], [later]);
    const { base, head, verdict, reason } = change;
    if (base + head === 0 && quantity !== 'failures') return [];
    const row = { type: 'recorded count', experiment: scenario, ...nameRow(after), figure: quantity, ...change } as const;
    const hasChanged = verdict !== 'same' || change.hasMoved === true;
    const causes =
      quantity === 'failures' || !hasChanged || before.route === undefined || after.route === undefined
        ? []
        : findCountCauses(before.route, after.route, quantity, Math.sign(head - base), reason === undefined ? 'median' : 'max');
    return [{ ...row, unit: unitOfQuantity(quantity), ...(causes.length > 0 && { causes }) }];
  });
}
