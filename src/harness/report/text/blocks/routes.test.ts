import { expect, test } from 'vitest';
import { renderContent } from '../../page/page.ts';
import { rowOf } from '../../page/testing/flow-run.ts';
import { surveyedRun } from '../../page/testing/surveyed-run.ts';
import { listRankedRows } from '../figures/route-rows.ts';
import { renderScreen } from '../screen.ts';
import { recordFixedRoutes } from '../../../result/testing/sample-run.ts';

const screenOf = (run, width = 100) => renderScreen(run, { width, colour: false, folder: '.' });
const rowsOf = (screen) =>
  screen.split('\n').flatMap((line) => (/^ {4}GET \S+ {2}/.test(line) ? [line.trim().split(/ {2,}/)] : []));
const labelsOf = (scenario) => listRankedRows(scenario).flatMap(({ kind, label }) => (kind === 'request' ? label : []));

test('of 1,000 routes, the screen has the failing one and the slowest, and counts the rest', () => {
  const screen = screenOf(surveyedRun(1_000));
  const rows = rowsOf(screen);
  expect(rows.slice(0, 3).map(([name]) => name)).toEqual(['GET /route/2', 'GET /route/1000', 'GET /route/999']);
  expect(screen).toContain(`and ${1_000 - rows.length} more routes on the page\n`);
  expect(screen).toContain('▸ N+1 query in GET /route/1000: 24 times\n');
  expect(screen.trimEnd().split('\n').length).toBeLessThanOrEqual(40);
});

test('a narrow terminal drops other columns before it cuts a name or drops the queries', () => {
  const screen = screenOf(surveyedRun(3, 'GET /api/device-types/'), 80);
  expect(screen).toMatch(/count +failed +p50 +alone +queries +repeats\n/);
  expect(rowsOf(screen)[1]).toEqual(['GET /api/device-types/3', '50', '0%', '3.00ms', '3.00ms', '24', '24']);
});

test('without a survey, many routes are ranked, and a few keep the order of their flow', () => {
  const unsurveyed = (count) => labelsOf({ ...surveyedRun(count, '').scenarios[0], survey: undefined });
  expect(unsurveyed(3)).toEqual(['1', '2', '3']);
  expect(unsurveyed(6)).toEqual(['2', '6', '5', '4', '3', '1']);
});

test('a route that only the survey reached has a row, and one that only waits under load ranks by that time', () => {
  const [scenario] = surveyedRun(3, '').scenarios;
  expect(labelsOf({ ...scenario, requests: [rowOf(undefined, 50, 0, 900), rowOf('1', 50, 0, 900)] })).toEqual(['1', '3', '2']);
});

test('a load of one URL has one row, although its times are stored under its method', () => {
  const [scenario] = surveyedRun(1).scenarios;
  const configuration = { loads: { shop: { workload: { kind: 'http', method: 'GET', url: '/route/1' } } } };
  const rows = listRankedRows({
    ...scenario,
    configuration,
    routes: recordFixedRoutes(configuration.loads),
    flows: [],
    requests: [scenario.requests[0], rowOf('GET', 50, 0, 7)],
  });
  expect(rows.slice(1)).toMatchObject([
    { label: 'GET /route/1', p50: 7, surveyed: { sent: 3 }, findings: [{ kind: 'n-plus-one' }] },
  ]);
});

test("the page has each service's CPU time and each whole query once, and keeps names as text", () => {
  const { body } = renderContent(surveyedRun(3, 'GET /<img>'), { isBesideResult: true });
  expect(body).toContain('db 4.00ms, api 3.00ms');
  expect(body.match(/column_25/g)).toHaveLength(1);
  expect(body).not.toMatch(/<img>|"<b>"/);
});

test('routes are in the order of their p50, and a note names the exception', () => {
  const run = surveyedRun(3, '');
  const withLast = (count) => ({
    ...run.scenarios[0],
    requests: [rowOf(undefined, 50, 0, 3), rowOf('1', 50, 0, 2.5), rowOf('2', 50, 0, 3.5), rowOf('3', count, 0, 9)],
  });
  expect([labelsOf(withLast(50)), labelsOf(withLast(2))]).toEqual([
    ['3', '2', '1'],
    ['2', '3', '1'],
  ]);
  const hasNote = (count) => screenOf({ ...run, scenarios: [withLast(count)] }, 400).includes("or by 'alone'");
  expect([hasNote(50), hasNote(2)]).toEqual([false, true]);
});

test('a run that ended after its survey has no totals, and its table keeps its headings', () => {
  const run = surveyedRun(2);
  Object.assign(run.scenarios[0], {
    status: 'interrupted',
    requests: [],
    statistics: [],
    loads: [],
    steps: undefined,
    flows: [],
    headline: [],
  });
  expect(screenOf(run)).toMatch(/alone .*queries.*\n {4}GET /);
});
