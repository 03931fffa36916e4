// Each marked line must be an error. `npm run typecheck` is the test.

import type { AttributesOf } from './catalogue.ts';
import type { DistributedMetrics } from './metrics.ts';

export function misuseDoesNotCompile(metrics: DistributedMetrics): void {
  // @ts-expect-error no such metric
  metrics.inc('distributed_request_total', {});
  // @ts-expect-error a gauge cannot be incremented as a counter
  metrics.inc('distributed_raft_term', {});
  // @ts-expect-error a label is missing
  metrics.inc('distributed_requests_total', { method: 'x' });
  // @ts-expect-error a label too many
  metrics.inc('distributed_errors_total', { code: 'x', node: 'n1' });
  // @ts-expect-error this metric has no labels
  metrics.set('distributed_raft_term', { node: 'n1' }, 1);
  // @ts-expect-error not a value of this label
  metrics.recordRequest('x', 'success', 1);
  // @ts-expect-error not a histogram
  metrics.observe('distributed_raft_term', {}, 1);
  // @ts-expect-error not a state of this metric
  metrics.setState('distributed_raft_role', {}, 'king');
  // @ts-expect-error totals and levels can be read at scrape time, distributions cannot
  metrics.collect('distributed_raft_fsync_seconds', {}, () => 1);
  // @ts-expect-error which transports there are is known
  metrics.show('distributed_context_problems_total', { transport: 'grpc' });
  // @ts-expect-error which methods there are is not
  metrics.show('distributed_requests_total', {});
  // @ts-expect-error a number
  const attributes: AttributesOf<'raft.append'> = { 'windtunnel.raft.term': 'seven' };
  metrics.recordError(JSON.stringify(attributes));
}
