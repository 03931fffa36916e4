import { expect, test } from 'vitest';
import { labelLoad } from './load-labels.ts';

test.each([
  [{ users: '/' }, ['the load']],
  [{ users: '/', admins: '/admin' }, ['users', 'admins']],
  [{ url1: '/', url2: '/orders' }, ['GET /', 'GET /orders']],
  [{ url1: '/?page=1', url2: '/?page=2' }, ['URL 1: GET /', 'URL 2: GET /']],
])('the loads %j are labelled %j', (urls, labels) => {
  const loads = Object.fromEntries(Object.entries(urls).map(([name, url]) => [name, { workload: { method: 'GET', url } }]));
  expect(Object.keys(loads).map((name) => labelLoad(name, { loads, configuration: { loads } }))).toEqual(labels);
});
