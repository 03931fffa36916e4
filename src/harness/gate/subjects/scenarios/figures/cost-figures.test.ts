import { expect, test } from 'vitest';
import type { ScenarioResult } from '../../../../result/schema.ts';
import { costFigures, describeCallCounters } from './cost-figures.ts';
import { MAX_METRICS, ScenarioMetrics } from '../scenario-metrics.ts';

const at = [1_000, 2_000, 3_000];
const counter = (name: string) => ({ name, kind: 'per second', at, series: [{ member: 'api-1', values: [900, 400, 400] }] });
const member = (name: string) => ({
  member: name,
  service: 'api',
  at,
  figures: { cpu: [1, 0.2, 0.3], memoryBytes: [1e6, 5e6, 6e6] },
});
const result = {
  phases: [{ phase: 'warmup', startMs: 0, endMs: 1_000 }],
  requests: [{ count: 300, perSecond: 100 }],
  memberResources: [member('api-1'), member('api-2')],
  memberMetrics: ['db_queries_total', 'db_query_seconds_total', 'orders_total'].map(counter),
} as unknown as ScenarioResult;

test('costs are per request, of all members of a service, and without the warm-up', () => {
  const figures = costFigures({ result, routes: [], traffic: [{ from: 'api-1', to: 'db', bytes: 60_000 }] });
  expect(Object.fromEntries(figures.map(({ name, value }) => [name, value]))).toEqual({
    'api: CPU time per request': 5,
    'api: memory': 12e6,
    'api: memory growth per request': 20_000,
    'db_queries_total per request': 4,
    'api-1: bytes to db per request': 200,
  });
});

test('figures beyond the limit are counted, and not judged', () => {
  const rule = { measure: 'time', unit: 'ms', better: 'lower' } as const;
  const figures = Array.from({ length: MAX_METRICS + 3 }, (_, id) => ({ name: `GET /${id}`, rule, value: 1 }));
  const metrics = new ScenarioMetrics('shop', [], []);
  expect([metrics.pair(figures, figures).length, metrics.omitted]).toEqual([MAX_METRICS, 3]);
});

test('the counters that were chosen by their names are listed', () => {
  expect(describeCallCounters(result)).toEqual([expect.stringContaining('queries or calls: db_queries_total.')]);
  expect(describeCallCounters({ ...result, memberMetrics: [counter('orders_total')] })).toEqual([]);
});
