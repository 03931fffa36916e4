// Compares what a cluster reports about itself: the work of its nodes for an operation, and the time of its elections. The load
// generator measures neither, so both are compared even if late or failed requests have spoiled the response times.

import { medianOf } from '../../../runtime/median.ts';
import type { ClusterComparison } from '../../result/documents/comparison.ts';
import type { NodeFigure } from '../../result/parts/node-figures.ts';
import type { ScenarioResult } from '../../result/schema.ts';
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
  const doubt = describeCrowding(base, head);
  const ofHead = listFigures(head, hasSameLinks);
  return listFigures(base, hasSameLinks).flatMap(({ value, limit, ...figure }) => {
    const after = ofHead.find(({ name }) => name === figure.name)?.value;
    if (after === undefined) return [];
    const verdict = judgeMove(value, after, figure.better, limit);
    const isDoubtful = doubt !== undefined && verdict !== 'no clear change';
    return { scenario: head.name, ...figure, base: value, head: after, verdict, ...(isDoubtful && { doubt }) };
  });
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
