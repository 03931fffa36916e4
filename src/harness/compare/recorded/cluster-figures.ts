// Compares the costs of a cluster, the ratios of its own counters, and the time of its elections. The load generator measures none of
// them, so they are compared even if late or failed requests have spoiled the response times.

import { medianOf } from '../../../runtime/median.ts';
import type { ClusterComparison } from '../../result/documents/comparison.ts';
import { isFaultFigure, nameAccount } from '../../result/parts/costs.ts';
import type { NodeFigure } from '../../result/parts/node-figures.ts';
import type { ScenarioResult } from '../../result/schema.ts';
import { pairCosts } from '../figures/cost-rows.ts';
import { judgeRecordedCost } from '../figures/cost-rule.ts';
import { findLinkedSide } from './configurations.ts';
import { describeDifferences } from './describe-differences.ts';
import { CLEARLY } from './judge.ts';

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
export function compareClusterFigures(base: ScenarioResult, head: ScenarioResult): ClusterComparison[] {
  if (describeDifferences(base, head) !== undefined) return [];
  const hasSameLinks = findLinkedSide(base, head) === undefined;
  const crowding = describeCrowding(base, head);
  const ofLoad = describeUnevenLoad(base, head);
  const ofHead = listFigures(head, hasSameLinks);
  const named = listFigures(base, hasSameLinks).flatMap(({ value, limit, ...figure }) => {
    const after = ofHead.find(({ name }) => name === figure.name)?.value;
    if (after === undefined) return [];
    const verdict = judgeMove(value, after, figure.better, limit);
    const doubt = figure.unit === 'count' ? (crowding ?? ofLoad) : crowding;
    const isDoubtful = doubt !== undefined && verdict !== 'no clear change';
    return { scenario: head.name, ...figure, base: value, head: after, verdict, ...(isDoubtful && { doubt }) };
  });
  return [...compareCosts(base, head, { crowding, ofLoad }), ...named];
}

/** @param doubts reasons why the machine or the load may have moved a figure */
function compareCosts(
  base: ScenarioResult,
  head: ScenarioResult,
  { crowding, ofLoad }: Readonly<Record<'crowding' | 'ofLoad', string | undefined>>,
): ClusterComparison[] {
  if (base.costs?.isCluster !== true || head.costs?.isCluster !== true) return [];
  return pairCosts(base.costs.accounts, head.costs.accounts).rows.flatMap((row): ClusterComparison[] => {
    const { kind, figure, name, unit } = row;
    const change = judgeRecordedCost(row, row.base.value, row.head.value);
    if (change === 'small' && (figure === 'counter' || row.base.value + row.head.value === 0)) return [];
    const hasBatches = kind === 'load' || (kind === 'fault' && (figure === 'counter' || !isFaultFigure(figure)));
    const doubt = hasBatches ? (crowding ?? ofLoad) : unit === 'ms' ? crowding : undefined;
    return [
      {
        scenario: head.name,
        account: nameAccount({ name: row.account, through: row.through }),
        name,
        unit,
        better: 'lower',
        ...(figure === 'counter' && { isOwnCounter: true }),
        base: row.base.value,
        head: row.head.value,
        verdict: change === 'small' ? 'no clear change' : change,
        ...(doubt !== undefined && change !== 'small' && { doubt }),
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

function judgeMove(base: number, head: number, better: NodeFigure['better'], limit: MoveLimit): ClusterComparison['verdict'] {
  const low = Math.min(base, head);
  const high = Math.max(base, head);
  if (high < limit.factor * low || high - low < limit.difference) return 'no clear change';
  return head === (better === 'lower' ? low : high) ? 'better' : 'worse';
}

function describeCrowding(base: ScenarioResult, head: ScenarioResult): string | undefined {
  const [before, after] = [base, head].map(({ memberResources = [] }) => {
    const waits = memberResources.flatMap(({ figures }) => figures.cpuWait ?? []).filter((share) => share !== null);
    return waits.length === 0 ? undefined : medianOf(waits);
  });
  if (before === undefined || after === undefined || Math.abs(after - before) < MAX_WAIT_DIFFERENCE) return undefined;
  return `the nodes waited longer for a core in ${after > before ? 'HEAD' : 'BASE'}, which also changes batches and times`;
}
