// The rule for the counts of one request: how far they may rise, and which statements or calls account for a change.

import { sum } from '../../../runtime/sum.ts';
import { FEW_CALLS } from '../../observe/calls/loop-length.ts';
import type { GateCause } from '../../result/documents/causes.ts';
import type { RouteCount } from '../../result/documents/rows.ts';
import { callKey, type RouteCalls } from '../../result/parts/calls.ts';
import { matchStatements } from './match-statements.ts';

export type CountedQuantity = RouteCount['quantity'];

const CALL_LIMIT = { factor: 1.5, allowance: FEW_CALLS };

/** A count is a regression only if it exceeds both the factor and the allowance. A new feature may thus add a few queries. */
const LIMITS: Readonly<Record<CountedQuantity, { readonly factor: number; readonly allowance: number }>> = {
  statements: CALL_LIMIT,
  calls: CALL_LIMIT,
  rows: { factor: 2, allowance: 100 },
  'response bytes': { factor: 2, allowance: 1_024 },
  'repeated statements': CALL_LIMIT,
  'repeated calls': CALL_LIMIT,
  'round trips': CALL_LIMIT,
  // About 100 rows, or a TLS handshake with its certificates.
  'link bytes': { factor: 2, allowance: 10_240 },
};

/** The ratio to a count of 0 is that to this value. Entries of accepted.json depend on it. */
export const MIN_COUNT = 0.1;

/** A call or a function is a cause only if it has this share of the time that its request has gained. */
export const MIN_SHARE_OF_GAIN = 0.25;
const MAX_CAUSES = 3;
const MIN_SHARE_OF_LARGEST = 0.1;

/** Returns the highest value of HEAD that passes by default. */
export function countLimit(quantity: CountedQuantity, base: number): number {
  const { factor, allowance } = LIMITS[quantity];
  return Math.max(base * factor, base + allowance);
}

/** Returns the highest count that no new loop could explain, however large the count of BASE is. */
export function limitLoop(base: number): number {
  return base + FEW_CALLS;
}

/**
 * Returns the statements or calls that account for the change of a count. Rows explain response bytes.
 * @param direction 1 if the count rose, and -1 if it fell
 * @param request whether the typical or the most costly requests have changed
 */
export function findCountCauses(
  base: RouteCalls,
  head: RouteCalls,
  quantity: CountedQuantity,
  direction = 1,
  request: 'median' | 'max' = 'median',
): GateCause[] {
  const kind = quantity === 'calls' ? 'call' : 'statement';
  const unit = quantity === 'calls' || quantity === 'statements' ? 'calls' : 'rows';
  const match = matchStatements([...base.byName, ...head.byName].map(({ name }) => name));
  const [former = [], after = []] = [base, head].map(({ byName }) => byName.map((each) => ({ ...each, name: match(each.name) })));
  const before = followColumnChanges(former, after);
  const [inBase, inHead] = [Map.groupBy(before, callKey), Map.groupBy(after, callKey)];
  const valueIn = (byKey: typeof inBase, key: string): number => sum(byKey.get(key) ?? [], (each) => each[unit]?.[request] ?? 0);
  const named = new Map([...before, ...after].map((each) => [callKey(each), each]));
  const causes = [...named].flatMap(([key, { name, to: service, role, kind: own }]): GateCause[] =>
    own === kind && role !== 'control'
      ? [{ kind, name, service, unit, base: valueIn(inBase, key), head: valueIn(inHead, key) }]
      : [],
  );
  return selectLargest(causes, direction);
}

/** Gives a statement of BASE its name in HEAD, if only its list of columns has changed. */
function followColumnChanges(before: RouteCalls['byName'], after: RouteCalls['byName']): RouteCalls['byName'] {
  const withoutColumns = (name: string): string => name.replace(/^select .*? from |(?<=^insert into \S+ )\(.*?\)/i, '');
  const inBase = new Set(before.map(callKey));
  const inHead = new Set(after.map(callKey));
  const added = new Map(after.filter((each) => !inBase.has(callKey(each))).map(({ name }) => [withoutColumns(name), name]));
  return before.map((each) =>
    inHead.has(callKey(each)) ? each : { ...each, name: added.get(withoutColumns(each.name)) ?? each.name },
  );
}

/** Returns the few causes that changed most in the given direction, the largest first. */
export function selectLargest(causes: readonly GateCause[], direction = 1): GateCause[] {
  const sizeOf = ({ base, head }: GateCause): number => direction * (head - base);
  const largest = Math.max(0, ...causes.map(sizeOf));
  return causes
    .filter((each) => sizeOf(each) > MIN_SHARE_OF_LARGEST * largest)
    .toSorted((a, b) => sizeOf(b) - sizeOf(a))
    .slice(0, MAX_CAUSES);
}
