// Compares the costs of a cluster, the ratios of its own counters, and the time of its elections. The load generator measures none of
// them, so they are compared even if late or failed requests have spoiled the response times.

import { medianOf } from '../../../runtime/median.ts';
import { isFaultFigure, nameAccount } from '../../result/parts/costs.ts';
import type { NodeFigure } from '../../result/parts/node-figures.ts';
import type { ScenarioResult } from '../../result/schema.ts';
import { pairCosts } from '../figures/cost-rows.ts';
import { judgeRecordedCost } from '../figures/cost-rule.ts';
import { findLinkedSide } from './configurations.ts';
import { describeDifferences } from './describe-differences.ts';
import { CLEARLY } from './judge.ts';
import type { RecordedCostRow, RecordedVerdict } from '../../result/documents/recorded-rows.ts';

/** A figure has moved if it changed by this factor and by this difference. */
interface MoveLimit {
  readonly factor: number;
  readonly difference: number;
}

const LIMITS = {
  count: { factor: 1.4, difference: 0.1 },
  ms: { factor: CLEARLY, difference: 0.1 },
  // The election timeout is random, and one split vote adds another timeout.
  election: { factor: 2, difference: 500 },
} as const;

/** Batches grow while nodes wait for a core. This difference in the share of time that they waited may explain a change. */
const MAX_WAIT_DIFFERENCE = 0.2;

/** Empty if the runs had different loads, because batches grow with the rate. They also grow with the delay of links. */
export function compareClusterFigures(base: ScenarioResult, head: ScenarioResult): RecordedCostRow[] {
  if (describeDifferences(base, head) !== undefined) return [];
  const hasSameLinks = findLinkedSide(base, head) === undefined;
  const crowding = describeCrowding(base, head);
  const ofLoad = describeUnevenLoad(base, head);
  const ofHead = listFigures(head, hasSameLinks);
  const named = listFigures(base, hasSameLinks).flatMap(({ value, limit, name, ...figure }): RecordedCostRow[] => {
    const after = ofHead.find((each) => each.name === name)?.value;
    if (after === undefined) return [];
    const verdict = judgeMove(value, after, figure.better, limit);
    const doubt = figure.unit === 'count' ? (crowding ?? ofLoad) : crowding;
    const isDoubtful = doubt !== undefined && verdict !== 'same';
    const label = { type: 'recorded cost', experiment: head.name, figure: name } as const;
    return [{ ...label, ...figure, base: value, head: after, verdict, ...(isDoubtful && { reason: doubt }) }];
  });
  return [...compareCosts(base, head, { crowding, ofLoad }), ...named];
}

/** @param doubts reasons why the machine or the load may have moved a figure */
function compareCosts(
  base: ScenarioResult,
  head: ScenarioResult,
  { crowding, ofLoad }: Readonly<Record<'crowding' | 'ofLoad', string | undefined>>,
): RecordedCostRow[] {
  if (base.costs?.isCluster !== true || head.costs?.isCluster !== true) return [];
  return pairCosts(base.costs.accounts, head.costs.accounts).rows.flatMap((row): RecordedCostRow[] => {
    const { kind, figure, name, unit } = row;
    const verdict = judgeRecordedCost(row, row.base.value, row.head.value);
    if (verdict === 'same' && (figure === 'counter' || row.base.value + row.head.value === 0)) return [];
    const hasBatches = kind === 'load' || (kind === 'fault' && (figure === 'counter' || !isFaultFigure(figure)));
    const doubt = hasBatches ? (crowding ?? ofLoad) : unit === 'ms' ? crowding : undefined;
    return [
      {
        type: 'recorded cost',
        experiment: head.name,
        part: nameAccount({ name: row.account, through: row.through }),
        figure: name,
        unit,
        better: 'lower',
        ...(figure === 'counter' && { isOwnCounter: true }),
        base: row.base.value,
        head: row.head.value,
        verdict,
        ...(doubt !== undefined && verdict !== 'same' && { reason: doubt }),
      },
    ];
  });
}

/** Batches follow the arrivals, so they say little if those were late or dropped. */
function describeUnevenLoad(base: ScenarioResult, head: ScenarioResult): string | undefined {
  const isUneven = [base, head].some(({ invalid, lateness }) => invalid.length > 0 || lateness !== undefined);
  return isUneven ? 'the load did not arrive as planned, which also changes batches' : undefined;
}

function listFigures(
  { nodeFigures = [], faults }: ScenarioResult,
  includesNodes: boolean,
): (NodeFigure & { limit: MoveLimit })[] {
  const elections = faults.flatMap(({ kind, electionMs: value }, at) => {
    const name = `new leader after ${kind} ${at + 1}`;
    return value === undefined ? [] : ({ name, unit: 'ms', better: 'lower', value, limit: LIMITS.election } as const);
  });
  if (!includesNodes) return elections;
  return [...nodeFigures.map((each) => ({ ...each, limit: LIMITS[each.unit] })), ...elections];
}

function judgeMove(base: number, head: number, better: NodeFigure['better'], limit: MoveLimit): RecordedVerdict {
  const low = Math.min(base, head);
  const high = Math.max(base, head);
  if (high < limit.factor * low || high - low < limit.difference) return 'same';
  return head === (better === 'lower' ? low : high) ? 'faster' : 'slower';
}

function describeCrowding(base: ScenarioResult, head: ScenarioResult): string | undefined {
  const [before, after] = [base, head].map(({ memberResources = [] }) => {
    const waits = memberResources.flatMap(({ figures }) => figures.cpuWait ?? []).filter((share) => share !== null);
    return waits.length === 0 ? undefined : medianOf(waits);
  });
  if (before === undefined || after === undefined || Math.abs(after - before) < MAX_WAIT_DIFFERENCE) return undefined;
  return `the nodes waited longer for a core in ${after > before ? 'HEAD' : 'BASE'}, which also changes batches and times`;
}
