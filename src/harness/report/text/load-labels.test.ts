import { expect, test } from 'vitest';
import { labelLoad, labelMetric } from './load-labels.ts';
import { recordFixedRoutes } from '../../result/testing/sample-run.ts';

test.each([
  [{ users: '/' }, ['the load']],
  [{ users: '/', admins: '/admin' }, ['users', 'admins']],
  [{ url1: '/', url2: '/orders' }, ['GET /', 'GET /orders']],
  [{ url1: '/?page=1', url2: '/?page=2' }, ['GET /?page=1', 'GET /?page=2']],
  [{ url1: '/?q=mug', url2: '/?q=tea' }, ['GET /?q=mug', 'GET /?q=tea']],
  [{ url1: '/?k=abc&in=electronics', url2: '/?k=abc&in=New+York' }, ['GET /?k=***&in=electronics', 'GET /?k=***&in=New+York']],
  [{ url1: '/?token=mug', url2: '/?token=tea' }, ['URL 1: GET /?token=***', 'URL 2: GET /?token=***']],
  [{ url1: '/?user=ann', url2: '/?user=bob' }, ['URL 1: GET /?user=***', 'URL 2: GET /?user=***']],
  [{ url1: '/?k=mug', url2: '/?k=x7Kq2m' }, ['URL 1: GET /?k=***', 'URL 2: GET /?k=***']],
  [{ url1: '/?k=xqzhwpdlfkrtvb', url2: '/?k=mzkwqpxjdhgtrc' }, ['URL 1: GET /?k=***', 'URL 2: GET /?k=***']],
  [{ url1: '/?k=letmein', url2: '/other?k=hunter' }, ['GET /?k=***', 'GET /other?k=***']],
])('the loads %j are labelled %j', (urls, labels) => {
  const loads = Object.fromEntries(Object.entries(urls).map(([name, url]) => [name, { workload: { method: 'GET', url } }]));
  expect(Object.keys(loads).map((name) => labelLoad(name, { loads, routes: recordFixedRoutes(loads) }))).toEqual(labels);
});

test.each([
  ['service_time{load:url1}', 'service_time of GET /orders'],
  ['errors{load:url1,code:reset}', 'errors{code:reset} of GET /orders'],
  ['errors{load:buyers,code:reset}', 'errors{load:buyers,code:reset}'],
])('the metric %s is labelled %s', (metric, label) => {
  const loads = { url1: { workload: { method: 'GET', url: '/orders' } }, buyers: {} };
  expect(labelMetric(metric, { loads, routes: recordFixedRoutes(loads) })).toBe(label);
});
