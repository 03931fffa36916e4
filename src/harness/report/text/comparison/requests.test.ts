// `compare` and `history` on the requests of a script, whose iterations succeed whatever its requests do.

import { expect, test } from 'vitest';
import { compareRuns } from '../../../compare/recorded/compare.ts';
import { findRegressions } from '../../../compare/trends/regressions.ts';
import { trendsOf } from '../../../compare/trends/trends.ts';
import { trendsSchema } from '../../../result/documents/trends.ts';
import type { RouteCalls } from '../../../result/parts/calls.ts';
import { packSamples } from '../../../result/parts/samples.ts';
import { latencyOf } from '../../../result/parts/latency.ts';
import type { Run, ScenarioResult, Statistic } from '../../../result/schema.ts';
import { LatencyHistogram } from '../../../result/statistics/histogram.ts';
import { sampleRun, recordFixedRoutes } from '../../../result/testing/sample-run.ts';
import { renderComparisonMarkdown } from '../../formats/comparison-markdown.ts';
import { renderComparisonPage } from '../../page/comparison-page.ts';
import { renderTrendsPage } from '../../page/trends-page.ts';
import { renderComparison } from './comparison-text.ts';
import { renderTrends } from './trends-text.ts';
import { migrateRun } from '../../../result/storage/migrations/run.ts';
import { asJson, checked } from '../../../compare/testing/documents.ts';

const SAMPLE = sampleRun();
const TERMINAL = { colour: false, width: 160 };
const load = 'default';

function measured(name: string, ms: number, failed = 0, count = 400) {
  const times = new LatencyHistogram();
  for (let at = failed; at < count; at++) times.record(ms * 1_000);
  const [latency, timed] = [latencyOf(times), count - failed];
  const cell: Statistic = {
    load,
    operation: name,
    outcome: 'ok',
    phase: 'baseline',
    count: timed,
    responseTime: latency,
    serviceTime: latency,
  };
  const responseTime = { mean: ms, p50: ms, p95: ms, p99: ms, max: ms };
  return { cell, row: { load, name, count, failed, timed, inWarmUp: 0, perSecond: 40, okPerSecond: 40, responseTime } };
}

function routeWith(queries: number): RouteCalls {
  const each = (median: number) => ({ min: median, median, max: median });
  const statement = { from: 'api', to: 'db', protocol: 'postgresql', kind: 'statement', responseBytes: each(9) } as const;
  const byName = [
    { ...statement, name: 'SELECT orders', calls: each(1) },
    { ...statement, name: 'SELECT items', calls: each(queries - 1) },
  ];
  return { load, name: 'GET /orders', requests: 9, calls: each(queries), byName, example: { durationMs: 1, calls: [] } };
}

function runWith({ ms = 10, failed = 0, queries = 1, bytes = 2_048, day = 10 } = {}): Run {
  const parts = [measured('GET /report', 90), measured('GET /orders', ms, failed)];
  const iteration = measured('function', failed > 0 ? 20 : 90 + ms);
  const statuses = [{ name: 'GET /orders', status: 200, ok: 400 - failed, failed: 0, okBytes: bytes * (400 - failed) }];
  const scenario: ScenarioResult = {
    ...(SAMPLE.scenarios[0] as ScenarioResult),
    name: 'shop',
    thresholds: [
      { metric: 'requests_failed', threshold: 'rate<0.2', passed: failed < 160, observed: failed / 800, aborted: false },
    ],
    statistics: [iteration.cell],
    steps: parts.map(({ cell }) => ({ ...cell, isRequest: true })),
    requests: [{ ...measured('', 90, failed, 800).row, load: undefined, name: undefined }, ...parts.map(({ row }) => row)],
    flows: [{ ...iteration.row, kind: 'iteration' }],
    network: [{ load, connections: 1, resent: 0, bytesSent: 0, bytesReceived: 0, statuses }],
    calls: { dependencies: [], byName: [], routes: [routeWith(queries)] },
  };
  return { ...SAMPLE, id: `run-${day}`, startedAt: `2026-01-${day}T00:00:00.000Z`, microbenchmarks: [], scenarios: [scenario] };
}

test.each([
  [{}, 0, '✓ no regression found'],
  [{ ms: 150 }, 0, '`GET /orders` p50: 10.0ms → 150ms (x15)'],
  [{ ms: 150, queries: 21 }, 94, '`GET /orders`: 1 → 21 queries, of which 20 are `SELECT items`'],
  [{ queries: 2 }, 0, '✓ no regression found (exit code 0)\n    `GET /orders`: 1 → 2 queries'],
  [{ bytes: 20_480 }, 94, 'shop GET /orders: the response bytes of a request rose from 2,048 to 20,480'],
  [{ failed: 100 }, 94, 'shop GET /orders: failures rose from 0% to 25.0%'],
  [{ failed: 5 }, 0, '`GET /orders` failures: 0% → 1.'],
])('compare begins with the change %j', (change, code, words) => {
  const comparison = checked(compareRuns(runWith(), runWith(change)));
  const text = renderComparison(comparison, { ...TERMINAL, all: true });
  expect(text.split('\n\n')[1]).toContain(words);
  expect(text).not.toMatch(/default|function|baseline| faster$/m);
  expect(comparison.exit.code).toBe(code);
});

test.each([
  [{ failed: 100 }, 96],
  [{ failed: 400 }, 94],
  [{ bytes: 20_480 }, 96],
  [{ queries: 21 }, 94],
])('under another load, the change %j gives %i', (change, code) => {
  const head = runWith(change);
  head.scenarios[0].configuration = { ...head.scenarios[0].configuration, totalDurationMs: 1 };
  expect(compareRuns(runWith(), head).exit.code).toBe(code);
});

test.each([
  ['fault', 0],
  ['after', 94],
])('more failures in the phase %s give %i', (phase, code) => {
  const head = runWith({ failed: 100 });
  const { steps } = head.scenarios[0];
  steps.push({ ...steps[1], outcome: 'fail', phase, count: 100 });
  expect(compareRuns(runWith(), head).exit.code).toBe(code);
});

test('requests that were never alone are compared by the mean of all calls', () => {
  const overlapping = (calls: number): Run => {
    const run = runWith();
    const byName = [{ ...routeWith(1).byName[1], calls, responseBytes: 9 }];
    Object.assign(run.scenarios[0]?.calls as object, { routes: [], byName });
    return run;
  };
  expect(compareRuns(overlapping(400), overlapping(8_400)).exit.code).toBe(94);
  expect(renderComparison(compareRuns(overlapping(400), overlapping(8_400)), TERMINAL)).toMatch(
    /`requests`: 0.5 → 10.5 queries on average, of which 10.5 are `SELECT items`.*\n.*never alone/,
  );
});

test('requests that failed are not said to have overlapped', () => {
  const comparison = { ...compareRuns(runWith(), runWith({ failed: 399 })), uncounted: ['shop'] };
  expect(renderComparison(comparison, TERMINAL)).not.toContain('never alone');
});

test('the comment has one row for a slower request, and the page counts failed requests', () => {
  const [shown = ''] = renderComparisonMarkdown(compareRuns(runWith(), runWith({ ms: 150 }))).split('<details>');
  expect(shown.match(/^\|.*GET.*/gm)).toHaveLength(1);
  const runs = [runWith(), runWith({ failed: 200 })] as const;
  expect(renderComparisonPage([compareRuns(...runs)], runs)).toContain('<dt>errors</dt><dd><strong>25.0%');
});

test('a result without rows is compared by its histograms, under the ids of earlier releases', () => {
  const older = runWith();
  Object.assign(older.scenarios[0] as object, { requests: undefined, flows: undefined, calls: undefined, network: undefined });
  const { measurements, onlyInBase, onlyInHead } = asJson(
    compareRuns(migrateRun({ ...older, schemaVersion: 1 }) as Run, runWith({ ms: 150 })),
  );
  expect([...onlyInBase, ...onlyInHead]).toEqual([]);
  expect(measurements.find(({ metric }) => metric === 'default GET /orders p50')?.verdict).toBe('slower');
  expect(measurements.find(({ metric }) => metric === 'default function baseline p50')?.row).toBe('iterations');
});

test('history shows the failures of the latest run, and not its shorter iterations', () => {
  const trends = trendsSchema.parse(trendsOf([runWith(), runWith({ failed: 200, day: 11 })], { refused: [] }));
  const valuesOf = (name: string) =>
    trends.series.find(({ label }) => label === `shop ${name}`)?.points.map(({ value }) => value);
  expect(['GET /orders failures', 'iterations p50', 'GET /report p50'].map(valuesOf)).toEqual([[0, 50], [100], [90, 90]]);
  expect(renderTrends(trends, TERMINAL)).toMatch(/shop GET \/orders failures .* 50\.0% .* more failures/);
  expect(renderTrendsPage(trends)).toContain('<code>shop GET /orders</code> failures: 0% → 50.0%');
});

test.each([
  [2, 0],
  [21, 1],
])('history --since finds in a step to %i queries %i regressions', (queries, count) => {
  const runs = Array.from({ length: 14 }, (_, at) => runWith({ day: 10 + at, queries: at < 7 ? 1 : queries }));
  const { series } = trendsOf(runs, { refused: [], metric: 'GET /orders queries' });
  expect(series[0]?.changes).toHaveLength(1);
  expect(findRegressions(series, () => true)).toHaveLength(count);
});

test('loads of one fixed request each have their own queries', () => {
  const names = ['orders', 'price'];
  const withFixedLoads = (queries: number, ms = 10): Run => {
    const run = runWith();
    const { cell, row } = measured('GET', ms);
    const total = { ...row, count: 800, load: undefined };
    const loads = Object.fromEntries(names.map((name) => [name, { workload: { method: 'GET', url: `/${name}` } }]));
    const routes = [
      { ...routeWith(queries), load: 'orders' },
      { ...routeWith(1), load: 'price', name: 'GET /price' },
    ];
    Object.assign(run.scenarios[0] as object, {
      configuration: { loads },
      routes: recordFixedRoutes(loads),
      statistics: names.map((name) => ({ ...cell, load: name })),
      steps: [],
      flows: [],
      requests: [{ ...total, name: undefined }, ...names.map((name) => ({ ...row, load: name })), total],
      calls: { dependencies: [], byName: [], routes },
    });
    return run;
  };
  const { requests = [], uncounted } = asJson(compareRuns(withFixedLoads(1), withFixedLoads(21)));
  expect(requests.filter(({ verdict }) => verdict === 'more')).toMatchObject([{ label: 'GET /orders', base: 1, head: 21 }]);
  expect(new Set(requests.map(({ row, label = row }) => label))).toEqual(new Set(['all', 'GET /orders', 'GET /price']));
  expect(uncounted).toBeUndefined();
  const slower = renderComparison(compareRuns(withFixedLoads(1), withFixedLoads(1, 100)), TERMINAL);
  expect(new Set(slower.match(/all (GET )?requests/g))).toEqual(new Set(['all requests']));
});

test('one query fewer is an improvement', () => {
  expect(renderComparison(compareRuns(runWith({ queries: 7 }), runWith({ queries: 6 })), TERMINAL)).toMatch(
    /-14.3% +fewer queries/,
  );
});

test('the last lines say how to get more samples, and why scenarios were left out', () => {
  const short = runWith();
  Object.assign(short.scenarios[0] as object, { statistics: [measured('function', 100, 0, 3).cell] });
  const scenarios = SAMPLE.scenarios.slice(0, 2).map((each) => ({ ...each, configuration: { system: { kind: 'reference' } } }));
  const comparison = compareRuns({ runs: [{ ...SAMPLE, scenarios }, short] }, { runs: [short], isCommit: true });
  const text = renderComparison(comparison, TERMINAL).replaceAll(/\s+/g, ' ');
  expect(text).toMatch(/1 of them has too few samples for a verdict: .* longer --duration/);
  expect(text).toContain("Left out: 2 scenarios of Windtunnel's own reference system, which HEAD did not run.");
  expect(text).not.toMatch(/timed benchmark|checked scenario/);
});

/** The run has 21 requests: `costly` of them make 41 queries, and the others one. */
function runWithLoops(costly, day = 10) {
  const run = runWith({ day, queries: costly > 10 ? 41 : 1 });
  const [route] = run.scenarios[0].calls.routes;
  route.byName[1].calls.max = costly > 0 ? 40 : 0;
  const statements = packSamples(Array.from({ length: 21 }, (_, at) => (at < costly ? 41 : 1)));
  route.samples = { statements, calls: [[0, 21]], rows: [[0, 21]] };
  return run;
}

test.for([
  [0, 7, /1 → 41 queries, of which 40 are `SELECT items`.*in 7 of 21 requests/s],
  [2, 21, /more queries/],
  [21, 0, /fewer queries/],
  [3, 7, /^(?!.*queries).*✓ no regression/s],
  [9, 12, /^(?!.*queries).*✓ no regression/s],
  [12, 9, /^(?!.*queries).*✓ no regression/s],
])('compare judges a loop in %i and then in %i of 21 requests', ([before, after, expected]) => {
  const comparison = checked(compareRuns(runWithLoops(before), runWithLoops(after)));
  expect(renderComparison(comparison, TERMINAL)).toMatch(expected);
});

test('a result without samples may have had the same loop', () => {
  expect(renderComparison(compareRuns(runWith(), runWithLoops(7)), TERMINAL)).toContain('✓ no regression');
});

test.for<[number[], number]>([
  [[0, 0, 0, 0, 0, 0, 7, 6, 7, 8, 7, 7], 1],
  [[9, 9, 10, 9, 10, 10, 11, 11, 12, 11, 11, 12], 0],
])('history finds in the loops %j %i regression', ([loops, regressions]) => {
  const trends = trendsSchema.parse(
    trendsOf(
      loops.map((each, at) => runWithLoops(each, 10 + at)),
      { refused: [] },
    ),
  );
  expect(findRegressions(trends.series, () => true)).toHaveLength(regressions);
  expect(renderTrends(trends, TERMINAL).includes('1 → 41 (in 42 of 126 requests)')).toBe(regressions > 0);
});

function runWithSurvey(ms, more = {}, queries = 1) {
  const run = runWith({ queries });
  const figures = { timeMs: { min: 99, median: 100, max: 300 }, cpuMs: { api: ms }, ...more };
  run.scenarios[0].survey = { routes: [{ load, name: 'GET /orders', figures }] };
  return run;
}

test.for([
  [71, 16, /`GET .orders` CPU time of api: 71.0ms → 16.0ms.*1 faster.*one request alone/s],
  [16, 71, /! single requests got slower/],
  [16, 36, /CPU time of api.*undecided/],
  [0.2, 1.9, /^(?!.*CPU time)/s],
])("compare shows a survey's CPU time of %d and %d ms", ([before, after, expected]) => {
  const comparison = checked(compareRuns(runWithSurvey(before), runWithSurvey(after)));
  expect(renderComparison(comparison, TERMINAL)).toMatch(expected);
});

test('queries that were not seen are no improvement', () => {
  const { requests } = asJson(compareRuns(runWithSurvey(1, {}, 21), runWithSurvey(1, { notSeen: ['statements', 'rows'] }, 0)));
  expect(requests.map(({ quantity }) => quantity)).not.toContain('statements');
});

test('Markdown says once why a scenario cannot be compared', () => {
  const head = runWith({ ms: 150 });
  head.scenarios[0].invalid = ['arrivals were dropped'];
  const markdown = renderComparisonMarkdown(compareRuns(runWith(), head));
  expect(markdown.match(/arrivals were dropped/g), markdown).toHaveLength(1);
});

test('Markdown gives the reason for each of many scenarios that cannot be compared', () => {
  const names = Array.from({ length: 9 }, (_, at) => `shop-${at}`);
  const base = runWith();
  const head = runWith({ ms: 150 });
  base.scenarios = names.map((name) => ({ ...base.scenarios[0], name }));
  head.scenarios = names.map((name) => ({ ...head.scenarios[0], name, invalid: [`${name} dropped arrivals`] }));
  const markdown = renderComparisonMarkdown(compareRuns(base, head));
  expect(markdown.match(/shop-\d(?= dropped arrivals)/g), markdown).toEqual(names);
});
