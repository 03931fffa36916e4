import { expect, test } from 'vitest';
import { Random } from '../../../runtime/random.ts';
import { BUILT_IN_METRICS } from '../../k6/series.ts';
import { MAX_SERIES } from './pushed-output.ts';
import { ScriptSeries } from './script-series.ts';
import { TrendBuckets } from './trend-buckets.ts';

function listed(points, naming = {}, onOverflow = (_: string) => {}) {
  const all = { labels: {}, trendStats: ['p(99)'], usesNativeHistograms: false, ...naming };
  const series = new ScriptSeries(Object.fromEntries(BUILT_IN_METRICS), all, onOverflow);
  series.add(points.map(([metric, value, tags = {}]) => [metric, 0, value, tags]));
  return series.list();
}

test("each kind of metric has k6's name and value", () => {
  const points = [
    ...[1, 1, 1].map((value) => ['http_reqs', value]),
    ...[1, 1, 1, 0].map((value) => ['checks', value]),
    ...[9, 4].map((value) => ['vus', value]),
    ...[100, 300].map((value) => ['http_req_duration', value]),
  ];
  const all = listed(points, { trendStats: ['p(99.9)', 'avg', 'count', 'max'] });
  expect(Object.fromEntries(all.map(({ labels, value }) => [labels['__name__'], value]))).toEqual({
    k6_http_reqs_total: 3,
    k6_checks_rate: 0.75,
    k6_vus: 4,
    k6_http_req_duration_p999: expect.closeTo(0.2998, 2),
    k6_http_req_duration_avg: 0.2,
    k6_http_req_duration_count: 2,
    k6_http_req_duration_max: 0.3,
  });
});

test('tags that Prometheus cannot tell apart are one series', () => {
  const points = [{ 'test-id': 'a', group: '' }, { test_id: 'a' }].map((tags) => ['http_reqs', 1, tags]);
  expect(listed(points, { labels: { zone: 'x' } })).toEqual([
    { labels: { __name__: 'k6_http_reqs_total', test_id: 'a', zone: 'x' }, value: 2 },
  ]);
});

test('too many sets of tags share one series, and keep the total', () => {
  const crowded = new Set();
  const points = Array.from({ length: MAX_SERIES + 5 }, (_, at) => ['http_reqs', 1, { url: `/${at}` }]);
  const all = listed(points, {}, (metric) => crowded.add(metric));
  expect([all.length, all.at(-1)?.value, [...crowded]]).toEqual([MAX_SERIES + 1, 5, ['http_reqs']]);
});

test('percentiles are within 0.3 % of those of the sorted values, also around 0', () => {
  const random = new Random(1);
  const values = Array.from({ length: 1_001 }, (_, at) => (at % 10 === 0 ? 0 : (random.float() - 0.2) * 50)).sort(
    (a, b) => a - b,
  );
  const trend = new TrendBuckets();
  for (const value of values) trend.add(value);
  for (const rank of [0, 50, 230, 500, 990, 1_000])
    expect(Math.abs(trend.quantile(rank / 1_000) - values[rank])).toBeLessThanOrEqual(0.003 * Math.abs(values[rank]));
});
