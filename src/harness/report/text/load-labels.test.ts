import { expect, test } from 'vitest';
import { labelLoad, labelMetric } from './load-labels.ts';

test.each([
  [{ users: '/' }, ['the load']],
  [{ users: '/', admins: '/admin' }, ['users', 'admins']],
  [{ url1: '/', url2: '/orders' }, ['GET /', 'GET /orders']],
  [{ url1: '/?page=1', url2: '/?page=2' }, ['GET /?page=1', 'GET /?page=2']],
  [{ url1: '/?q=mug', url2: '/?q=tea' }, ['URL 1: GET /?q=***', 'URL 2: GET /?q=***']],
])('the loads %j are labelled %j', (urls, labels) => {
  const loads = Object.fromEntries(Object.entries(urls).map(([name, url]) => [name, { workload: { method: 'GET', url } }]));
  expect(Object.keys(loads).map((name) => labelLoad(name, { loads, configuration: { loads } }))).toEqual(labels);
});

test.each([
  ['service_time{load:url1}', 'service_time of GET /orders'],
  ['errors{load:url1,code:reset}', 'errors{code:reset} of GET /orders'],
  ['errors{load:buyers,code:reset}', 'errors{load:buyers,code:reset}'],
])('the metric %s is labelled %s', (metric, label) => {
  const loads = { url1: { workload: { method: 'GET', url: '/orders' } }, buyers: {} };
  expect(labelMetric(metric, { loads, configuration: { loads } })).toBe(label);
});
