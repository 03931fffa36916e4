import { expect, test } from 'vitest';
import { briefFindings } from '../../report/text/causes/finding-lines.ts';
import { renderForTerminal } from '../../report/text/layout/terminal-renderer.ts';
import { MadeTraffic } from './testing/made-traffic.ts';

const ITEM = 'SELECT * FROM items WHERE id = ?';
const loop = (count) => (request) => Array.from({ length: count }, () => request.call(ITEM, 1));
const findingsOf = (traffic) => traffic.diagnose().diagnosis.findings;

test('the headline has the cause, the route and the cost, and the query stands below it', () => {
  const findings = findingsOf(new MadeTraffic().requests('GET /orders', 400, loop(30)));
  const [first, second] = renderForTerminal([briefFindings(findings)], { width: 100, colour: false }).split('\n');
  expect(first).toMatch(/^ {4}▸ N\+1 query in GET \/orders: 30 times, \d+% of its time$/);
  expect(second).toContain(ITEM);
});

test('a finding lists each route that has the loop, and no route that runs the query once', () => {
  const traffic = new MadeTraffic()
    .requests('GET /orders', 900, loop(30))
    .requests('GET /carts', 900, loop(40), 300)
    .requests('GET /item', 900, loop(1), 600);
  expect(findingsOf(traffic).map(({ routes }) => routes.map(({ name }) => name).sort())).toEqual([['GET /carts', 'GET /orders']]);
});

test('the headline names the service if the requests always overlapped', () => {
  const [finding] = findingsOf(new MadeTraffic().requests('GET /orders', 100, (request) => request.call(ITEM, 300)));
  expect(finding.headline).toMatch(/^Slow query in api: \d+% of the requests' time$/);
  expect(finding.routes).toBeUndefined();
});

test('routes that compute without a known function share one finding, which names the costliest', () => {
  const routes = [120, 500, 200].map((ms) => ({
    load: 'users',
    name: `GET /${ms}`,
    figures: { timeMs: { median: ms === 500 ? 900 : ms }, links: [], computing: [{ service: 'api', cpuMs: ms, minCpuMs: ms }] },
  }));
  const { findings } = new MadeTraffic().requests('GET /orders', 400, loop(30)).diagnose({ survey: { routes } }).diagnosis;
  expect(findings.map((each) => [each.headline.split(':')[0], each.routes.length])).toEqual([
    ['Slow code in GET /500', 3],
    ['N+1 query in GET /orders', 1],
  ]);
});
