// Compares two results of --find-max-rate. Each ran at its own highest rate, so their response times say nothing of each other.

import type { Quantity, RecordedTimeRow } from '../../result/documents/recorded-rows.ts';
import type { MaxRate } from '../../result/parts/max-rate.ts';
import type { ScenarioResult } from '../../result/schema.ts';
import { type Compared, judge, type MachineSpeed, relate } from './judge.ts';

export const HIGHEST_RATE = 'highest rate';

/** The settings that a search chooses for each try. */
const OF_SCENARIO: ReadonlySet<string> = new Set(['generators', 'warmupMs', 'totalDurationMs']);
const OF_LOAD: ReadonlySet<string> = new Set(['startRate', 'stages', 'durationMs', 'preAllocatedVUs', 'maxVUs']);

export function areSearches(base: ScenarioResult, head: ScenarioResult): boolean {
  return base.maxRate !== undefined && head.maxRate !== undefined;
}

/**
 * Returns the row of the highest rates, if both results have searched for one.
 * @param findObstacle says why two results cannot be compared
 */
export function compareMaxRates(
  base: ScenarioResult,
  head: ScenarioResult,
  findObstacle: (base: ScenarioResult, head: ScenarioResult) => string | undefined,
  machine: MachineSpeed | undefined,
  clearly: number | undefined,
): RecordedTimeRow[] {
  if (base.maxRate === undefined || head.maxRate === undefined) return [];
  const before = toQuantity(base.maxRate);
  const after = toQuantity(head.maxRate);
  const compared: Compared = {
    kind: 'scenario',
    experiment: base.name,
    figure: HIGHEST_RATE,
    metric: HIGHEST_RATE,
    unit: 'per second',
    better: 'higher',
    ...(before && { base: before }),
    ...(after && { head: after }),
  };
  if (before === undefined || after === undefined)
    return [relate(compared, `no rate held in ${before === undefined ? 'BASE' : 'HEAD'}`)];
  const obstacle = findObstacle(withoutSize(base), withoutSize(head)) ?? describeOtherThresholds(base, head);
  const row = judge(relate(compared, obstacle), machine, clearly);
  return [obstacle === undefined ? doubtLowerBounds(row, base.maxRate, head.maxRate) : row];
}

/** The true rate lies between the one that held and the one that failed. */
function toQuantity({ rate, failedRate, isAtLeast }: MaxRate): Quantity | undefined {
  if (rate === undefined) return undefined;
  return { value: rate, interval95: [rate, isAtLeast ? rate : (failedRate ?? rate)] };
}

/** A lower bound can show that its side is the faster one, and nothing else. */
function doubtLowerBounds(row: RecordedTimeRow, base: MaxRate, head: MaxRate): RecordedTimeRow {
  const isBaseOpen = base.isAtLeast && row.verdict !== 'slower';
  const isHeadOpen = head.isAtLeast && row.verdict !== 'faster';
  if (!isBaseOpen && !isHeadOpen) return row;
  return { ...row, verdict: 'undecided', reason: `the rate of ${isBaseOpen ? 'BASE' : 'HEAD'} is only a lower bound` };
}

/** Leaves out the size of the load, and keeps each load's share of it. A rate that held stands although a generator was late. */
function withoutSize({ lateness: _lateness, ...result }: ScenarioResult): ScenarioResult {
  const { configuration, maxRate } = result;
  const loads = Object.entries((configuration['loads'] ?? {}) as Record<string, object>).map(([name, load]) => {
    const share = maxRate?.loads.find((each) => each.load === name)?.share;
    return [name, { ...omit(load, OF_LOAD), share: share && Number(share.toPrecision(3)) }];
  });
  return { ...result, configuration: { ...omit(configuration, OF_SCENARIO), loads: Object.fromEntries(loads) } };
}

function describeOtherThresholds(base: ScenarioResult, head: ScenarioResult): string | undefined {
  const list = ({ thresholds }: ScenarioResult): string => {
    const own = thresholds.filter(({ isDefault }) => isDefault !== true);
    return JSON.stringify(own.map(({ metric, threshold }) => `${metric} ${threshold}`).toSorted());
  };
  return list(base) === list(head) ? undefined : 'the searches had other thresholds';
}

function omit(settings: object, keys: ReadonlySet<string>): Record<string, unknown> {
  return Object.fromEntries(Object.entries(settings).filter(([key]) => !keys.has(key)));
}
