// Chooses the rate of a flow if the user gives none.

import { USUAL_RATE } from '../../inputs.ts';
import { formatDuration } from '../../../../runtime/duration.ts';
import { medianOf } from '../../../../runtime/median.ts';
import { sum } from '../../../../runtime/sum.ts';
import type { LeftOutOperation } from '../operations.ts';

/** A long flow starts less often than `USUAL_RATE`, so that it sends about this many requests a second. */
const FLOW_REQUEST_RATE = 60;
const MIN_FLOW_RATE = 3;
/** Share of the time for which the flow may keep a server with one thread busy. */
const MAX_UTILIZATION = 0.5;
/** There are few steps, so that two runs usually get the same rate. */
const LOWER_RATES = [5, MIN_FLOW_RATE, 2, 1, 0.5, 0.25, 0.1, 0.05, 0.02];
const LOWEST_RATE = 0.01;
/** An operation is slow if it takes this many times as long as the median one. */
const SLOW_FACTOR = 5;
const MAX_SLOW = 10;

/**
 * Returns iterations per second.
 * @param requests the requests of one iteration
 * @param iterationMs the time of one iteration on an idle system, if it is known
 */
export function chooseFlowRate(requests: number, iterationMs = 0): number {
  const usual = Math.max(MIN_FLOW_RATE, Math.min(USUAL_RATE, Math.round(FLOW_REQUEST_RATE / requests)));
  return [usual, ...LOWER_RATES].find((rate) => (rate * iterationMs) / 1_000 <= MAX_UTILIZATION) ?? LOWEST_RATE;
}

/**
 * Returns the slow operations without which a flow can start `minRate` times a second. Usually they hash a password. Those that
 * the fewest others depend on go first.
 * @param durationsMs the time of each operation on an idle system
 * @param planWithout resolves with the operations that remain. None remain if the flow would test nothing
 */
export async function findTooSlow(
  operations: readonly string[],
  durationsMs: ReadonlyMap<string, number>,
  minRate: number,
  planWithout: (slow: readonly LeftOutOperation[]) => Promise<readonly string[]>,
): Promise<LeftOutOperation[]> {
  const timeOf = (name: string) => durationsMs.get(name) ?? 0;
  const fits = (names: readonly string[]) => chooseFlowRate(names.length, sum(names.map(timeOf))) >= minRate;
  if (fits(operations)) return [];
  const limitMs = SLOW_FACTOR * medianOf(operations.map(timeOf));
  const candidates = [];
  for (const operation of operations
    .filter((name) => timeOf(name) > limitMs)
    .toSorted((a, b) => timeOf(b) - timeOf(a))
    .slice(0, MAX_SLOW)) {
    const reason = `it takes ${formatDuration(timeOf(operation))} on the idle system, so the load could overload it; set --rate to include it anyway`;
    candidates.push({ operation, reason, remaining: (await planWithout([{ operation, reason }])).length });
  }
  const slow: LeftOutOperation[] = [];
  for (const { operation, reason } of candidates.toSorted((a, b) => b.remaining - a.remaining)) {
    const remaining = await planWithout([...slow, { operation, reason }]);
    if (remaining.length === 0) continue;
    slow.push({ operation, reason });
    if (fits(remaining)) break;
  }
  return slow;
}
