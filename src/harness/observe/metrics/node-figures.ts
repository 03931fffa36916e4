// Computes what an operation cost the reference cluster, from the counters of its nodes.

import { sum } from '../../../runtime/sum.ts';
import type { NodeFigure } from '../../result/parts/node-figures.ts';
import { growthOf, stepsOf } from './counter-growth.ts';
import type { MemberSeries } from './member-series.ts';

/** The name of a series, and a text that its labels contain. */
type SeriesSelector = readonly [name: string, label?: string];

interface CounterRatio extends Omit<NodeFigure, 'value'> {
  readonly total: SeriesSelector;
  readonly per: SeriesSelector;
}

const REQUEST_TIME = 'distributed_request_duration_seconds';
const MESSAGES = 'distributed_raft_messages_total';
const REQUESTS: SeriesSelector = [`${REQUEST_TIME}_count`];
const READS: SeriesSelector = [`${REQUEST_TIME}_count`, 'method="read"'];
const WRITES: SeriesSelector = ['distributed_raft_proposals_total', 'result="applied"'];

const BATCH = { unit: 'count', better: 'higher' } as const;
const COST = { unit: 'count', better: 'lower' } as const;
const TIME = { unit: 'ms', better: 'lower' } as const;

function selectMean(histogram: string, label = ''): Pick<CounterRatio, 'total' | 'per'> {
  return { total: [`${histogram}_sum`, label], per: [`${histogram}_count`, label] };
}

const RATIOS: readonly CounterRatio[] = [
  { name: 'entries per append', ...BATCH, ...selectMean('distributed_raft_append_batch_entries') },
  { name: 'entries per transaction', ...BATCH, ...selectMean('distributed_store_apply_batch_entries') },
  { name: 'syncs per write', ...COST, total: ['distributed_raft_fsync_seconds_count'], per: WRITES },
  { name: 'append messages per write', ...COST, total: [MESSAGES, 'kind="append"'], per: WRITES },
  { name: 'heartbeats per read', ...COST, total: [MESSAGES, 'kind="heartbeat"'], per: READS },
  { name: 'messages per request', ...COST, total: [MESSAGES], per: REQUESTS },
  { name: 'CPU time per request', ...TIME, total: ['process_cpu_seconds_total'], per: REQUESTS },
  { name: 'time of a read in the node', ...TIME, ...selectMean(REQUEST_TIME, 'method="read"') },
  { name: 'time of a write in the node', ...TIME, ...selectMean(REQUEST_TIME, 'method="write"') },
  { name: 'time of a sync', ...TIME, ...selectMean('distributed_raft_fsync_seconds') },
  { name: 'time of a transaction', ...TIME, ...selectMean('distributed_store_apply_seconds') },
];

export const NODE_FIGURE_SERIES: ReadonlySet<string> = new Set(RATIOS.flatMap(({ total, per }) => [total[0], per[0]]));

/** A mean of fewer events is left out. */
const MIN_EVENTS = 30;

/**
 * Returns the figures from the start of the load to `untilMs`. Empty unless all members are nodes that responded.
 * @param untilMs the start of the first fault, because a node that catches up has far larger batches
 */
export function computeNodeFigures(members: readonly MemberSeries[], untilMs: number): NodeFigure[] {
  return RATIOS.flatMap(({ total, per, ...figure }) => {
    if (!members.every(({ names }) => names.has(total[0]) && names.has(per[0]))) return [];
    const events = sum(members, (member) => sumGrowth(member, per, untilMs));
    if (events < MIN_EVENTS) return [];
    const mean = sum(members, (member) => sumGrowth(member, total, untilMs)) / events;
    return { ...figure, value: figure.unit === 'ms' ? 1_000 * mean : mean };
  });
}

function sumGrowth(member: MemberSeries, [name, label = '']: SeriesSelector, untilMs: number): number {
  const steps = stepsOf(member).filter(({ toMs }) => toMs < untilMs);
  const selected = member.series.filter((series) => series.name === name && series.labels.includes(label));
  return sum(
    selected.flatMap((series) => growthOf(series, member, steps)),
    ({ least }) => least,
  );
}
