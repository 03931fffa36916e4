// The ratios of their own counters that the nodes of the reference cluster name. A run reports them as `nodeFigures`.

import type { CounterRatio, CounterSelector } from '../system-kind.ts';

const REQUEST_TIME = 'distributed_request_duration_seconds';
const MESSAGES = 'distributed_raft_messages_total';
const REQUESTS: CounterSelector = { name: `${REQUEST_TIME}_count` };
const READS: CounterSelector = { ...REQUESTS, labels: { method: 'read' } };
const WRITES: CounterSelector = { name: 'distributed_raft_proposals_total', labels: { result: 'applied' } };

const BATCH = { unit: 'count', better: 'higher' } as const;
const COST = { unit: 'count', better: 'lower' } as const;
const TIME = { unit: 'ms', better: 'lower' } as const;

function selectMean(histogram: string, labels: Readonly<Record<string, string>> = {}): Pick<CounterRatio, 'total' | 'per'> {
  return { total: { name: `${histogram}_sum`, labels }, per: { name: `${histogram}_count`, labels } };
}

export const NODE_RATIOS: readonly CounterRatio[] = [
  { name: 'entries per append', ...BATCH, ...selectMean('distributed_raft_append_batch_entries') },
  { name: 'entries per transaction', ...BATCH, ...selectMean('distributed_store_apply_batch_entries') },
  { name: 'syncs per write', ...COST, total: { name: 'distributed_raft_fsync_seconds_count' }, per: WRITES },
  { name: 'append messages per write', ...COST, total: { name: MESSAGES, labels: { kind: 'append' } }, per: WRITES },
  { name: 'heartbeats per read', ...COST, total: { name: MESSAGES, labels: { kind: 'heartbeat' } }, per: READS },
  { name: 'messages per request', ...COST, total: { name: MESSAGES }, per: REQUESTS },
  { name: 'CPU time per request', ...TIME, total: { name: 'process_cpu_seconds_total' }, per: REQUESTS },
  { name: 'time of a read in the node', ...TIME, ...selectMean(REQUEST_TIME, { method: 'read' }) },
  { name: 'time of a write in the node', ...TIME, ...selectMean(REQUEST_TIME, { method: 'write' }) },
  { name: 'time of a sync', ...TIME, ...selectMean('distributed_raft_fsync_seconds') },
  { name: 'time of a transaction', ...TIME, ...selectMean('distributed_store_apply_seconds') },
];
