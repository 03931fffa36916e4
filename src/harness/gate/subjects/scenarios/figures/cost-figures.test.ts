import { expect, test } from 'vitest';
import { callAt, makeRequests } from '../../../../observe/calls/testing/builders.ts';
import { makeMember } from '../../../../observe/findings/testing/evidence.ts';
import type { ScenarioResult } from '../../../../result/schema.ts';
import { MAX_METRICS, ScenarioMetrics } from '../scenario-metrics.ts';
import { pairOf } from '../testing/counted.ts';
import { costFigures, describeCallCounters } from './cost-figures.ts';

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
  const traffic = [
    { from: 'api-1', to: 'db', bytes: 45_000 },
    { from: 'api-2', to: 'db', bytes: 15_000 },
    { from: 'api-1', to: 'api-2', bytes: 9_000 },
  ];
  const figures = costFigures({ result, routes: [], traffic });
  expect(Object.fromEntries(figures.map(({ name, value }) => [name, value]))).toEqual({
    'api: CPU time per request': 5,
    'api: memory': 12e6,
    'api: memory growth per request': 20_000,
    'db_queries_total per request': 4,
    'api: bytes to db per request': 200,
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

const valuesOf = (more, previous) =>
  costFigures({ result: { ...result, memberMetrics: undefined, ...more }, previous }).map(({ value }) => value);

test.for([
  ['no request', { requests: undefined }, []],
  ['no rate', { requests: [{ perSecond: 0 }] }, []],
  ['no member', { memberResources: undefined }, []],
  ['no readings', { memberResources: [makeMember('api')] }, [undefined, undefined, undefined]],
  [
    'an idle member that shrinks',
    { memberResources: [makeMember('api', { cpu: 0, memoryBytes: [9, 9, 8, 7, null] })] },
    [0.2, 7, 0],
  ],
  [
    'a warm-up that ends within a second',
    {
      phases: [
        { phase: 'baseline', endMs: 9_000 },
        { phase: 'warmup', endMs: 500 },
      ],
      memberResources: [makeMember('api', { cpu: [4, 1] })],
    },
    [20, undefined, undefined],
  ],
])('the CPU time, memory and growth with %s', ([, more, expected]) => expect(valuesOf(more)).toEqual(expected));

test('memory grows from the end of the turn before', () => {
  const previous = { memberResources: [makeMember('db', { memoryBytes: 1 }), makeMember('api', { memoryBytes: [0, 0, 3e6] })] };
  expect(
    [previous, {}, { memberResources: [makeMember('api')] }].map(
      (each) => valuesOf({ memberResources: [{ ...member('api-1'), figures: { memoryBytes: [0, 4e6, 6e6] } }] }, each)[2],
    ),
  ).toEqual([10_000, 20_000, 20_000]);
});

test('each cost has its smallest change, which is larger for the bytes of a link that is read', () => {
  const traffic = [
    ['db', 'api-1'],
    ['api-2', 'cache'],
    ['api-1', 'proxy'],
  ].map(([from, to]) => ({ from, to, bytes: 1 }));
  const counted = [pairOf([], makeRequests(1, { calls: [callAt(0), callAt(0, 1, { from: 'proxy', to: 'api' })] }))];
  const rules = costFigures({ result, traffic }, counted).map(({ rule }) => [
    Number(Math.exp(rule.leastChange).toFixed(3)),
    rule.floor ?? rule.minChangeBytes,
  ]);
  expect(rules).toEqual([
    [1.1, undefined],
    [1.5, 32 * 2 ** 20],
    [2, 1_024],
    [1.375, 0.1],
    [2, 1_024],
    [1.1, 16],
    [2, 1_024],
  ]);
});

test.for([
  ['db_total', 1],
  ['app_sql_calls_count', 1],
  ['statement_total', 1],
  ['rows_total_query_count', 1],
  ['mongodb_total', 0],
  ['query_total_size', 0],
  ['query_rows_total', 0],
])('%s is a counter of calls: %i', ([name, count]) => {
  expect(['per second', 'gauge'].map((kind) => describeCallCounters({ memberMetrics: [{ name, kind }] }).length)).toEqual([
    count,
    0,
  ]);
});
