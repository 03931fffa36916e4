// Made-up runs go through the harness's metrics and its push into a real Prometheus. The dashboards must show them rightly.

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Dashboard } from '@grafana/grafana-foundation-sdk/dashboard';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import type { DirectionCounters } from '../src/harness/links/rule.ts';
import { parseExposition } from '../src/harness/observe/metrics/exposition.ts';
import { HarnessMetrics } from '../src/harness/observe/metrics/harness-metrics.ts';
import { HARNESS_TARGET, NODE_JOB } from '../src/harness/observe/metrics/run-metrics.ts';
import { MetricsPush } from '../src/harness/observe/stack/metrics-push.ts';
import { encodeMetrics, type TargetSnapshot } from '../src/harness/observe/stack/otlp-metrics.ts';
import type { PushedResult, ShownResult } from '../src/harness/observe/stack/result-metrics.ts';
import { pushedResult } from '../src/harness/observe/stack/testing/pushed-result.ts';
import type { SystemEvent } from '../src/harness/systems/running-system.ts';
import { known } from '../src/runtime/assert.ts';
import { cluster } from './cluster.ts';
import { compare } from './compare.ts';
import { panelsOf } from './dashboard.ts';
import { fillIn } from './grafana-api.ts';
import { home } from './home.ts';
import { overview } from './overview.ts';
import { runs } from './runs.ts';
import { otlpStandIn } from './testing/otlp-stand-in.ts';
import { type Prometheus, prometheusMissing, type Series } from './testing/prometheus.ts';
import { annotationQueries } from './testing/queries.ts';
import {
  parseLink,
  shownLink,
  shownPanels,
  shownRows,
  shownTiles,
  stepSecondsOf,
  variableOptions,
  variableValues,
  type View,
} from './testing/shown.ts';

const skipped = prometheusMissing();
if (skipped !== undefined) process.stderr.write(`\n!!! SKIPPED: the dashboards of runs were NOT tested: ${skipped}\n\n`);

const DAY = 86_400;
const SECONDS = 20;
/** Yesterday, because Prometheus deletes old data. No step of a long time range lies within a run that begins here. */
const FIRST_START = Math.floor(performance.timeOrigin / 1_000 / 124) * 124 - 700 * 124 + 10;
const startOf = (run: number): number => FIRST_START + 124 * run;
const FAULT = { kind: 'partition', target: 'isolate-leader' };
const FAULT_SECONDS = [8, 9, 10];

const FAILED: Partial<ShownResult> = {
  exitCode: 99,
  verdict: { verdict: 'thresholds not held', commit: '0012345' },
  reasons: [
    { kind: 'reason', reason: 'threshold checks rate>0.99 did not hold' },
    { kind: 'reason', reason: 'a "second" one' },
  ],
  judgements: [{ result: 'not held', name: 'checks', limit: 'rate>0.99', observed: '0%' }],
};

/** The metrics that n1 reports itself. It answers 100 requests a second, and 1,000 around the fault. */
function ownMetrics(second: number): string {
  const requests = 100 * second + 900 * Math.min(Math.max(second - 5, 0), 8);
  const histogram = (name: string, le: number, count: number): string =>
    `# TYPE ${name} histogram\n${name}_bucket{le="${le / 2}"} 0\n${name}_bucket{le="${le}"} ${count}\n${name}_bucket{le="+Inf"} ${count}\n`;
  return `# TYPE distributed_requests_total counter
distributed_requests_total{method="write",outcome="ok"} ${requests}
distributed_raft_term ${second < 9 ? 1 : 2}
${histogram('store_commit_duration_seconds', 0.008, second)}${histogram('store_peer_round_trip_seconds', 0.2, 1)}`;
}

/** n1's data for n2 is held during the fault, and that for n3 is delayed. n2 sends nothing to n3. */
function linkCounters(second: number): DirectionCounters[] {
  const inFault = FAULT_SECONDS.filter((each) => each <= second).length;
  const none = { bytesForwarded: 0, bytesHeld: 0, connectionsOpen: 1, connectionsRefused: 0, resets: 0 };
  const calm = { ...none, chunksDelayed: 0, chunksLost: 0, chunksThrottled: 0 };
  return [
    {
      ...calm,
      from: 'n1',
      to: 'n2',
      bytesForwarded: 10 * (second - inFault),
      bytesHeld: FAULT_SECONDS.includes(second) ? 10 : 0,
    },
    { ...calm, from: 'n1', to: 'n3', bytesForwarded: 10 * second, chunksDelayed: inFault },
    { ...calm, from: 'n2', to: 'n3' },
  ] as DirectionCounters[];
}

/** @param shown undefined for a run that is killed */
async function pushRun(number: number, shown: Partial<ShownResult> | undefined, keep: (body: Buffer) => void): Promise<void> {
  const send = (snapshot: TargetSnapshot): Promise<undefined> => {
    keep(Buffer.from(encodeMetrics(snapshot)));
    return Promise.resolve(undefined);
  };
  const push = new MetricsPush({ shown: 'the test', send }, `r${number}`);
  const startMs = 1_000 * startOf(number);
  const events: SystemEvent[] = [{ type: 'role', member: 'n1', role: 'leader', term: 1, wallMs: 0 }];
  let second = 0;
  const harness = new HarnessMetrics({
    loads: { users: ['function'] },
    faults: [FAULT],
    phaseAt: () => 'baseline',
    elapsedMs: () => 1_000 * second,
    readLinks: () => Promise.resolve(linkCounters(second)),
    generators: () => [],
    events,
  });
  const request = (operation: string, ms: number, outcome: 'ok' | 'fail'): void => {
    const times = { scheduledMs: 1_000 * second - ms, sentMs: 1_000 * second - ms, atMs: 1_000 * second };
    harness.requestEnded({ load: 'users', operation, isRead: true, outcome, code: 'HTTP_503', ...times });
  };
  harness.began(startMs);
  for (; second <= SECONDS; second++) {
    if (second === 2) for (let user = 0; user < 10; user++) request('POST /login', 5, 'fail');
    if (second >= 14) request('GET /report', 14_000, 'ok');
    if (second === FAULT_SECONDS[0]) harness.faultBegan(FAULT);
    if (second === 11) {
      harness.faultEnded(FAULT);
      events.push({ type: 'role', member: 'n1', role: 'follower', term: 2, wallMs: 0 });
    }
    if (second === 15) events.push({ type: 'exited', member: 'n1', expected: true, how: 'SIGKILL', wallMs: 0 });
    // A query at a whole second then sees the scrape of that second, in every version of Prometheus.
    const atMs = startMs + 1_000 * second - 100;
    push.scraped('shop', HARNESS_TARGET, { atMs, answer: { families: await harness.families(), tookMs: 1 } });
    const families = parseExposition(ownMetrics(second));
    push.scraped('shop', { job: NODE_JOB, instance: 'n1' }, { atMs, answer: { families, tookMs: 1 } });
    await new Promise(setImmediate);
  }
  harness.close();
  if (shown === undefined) return;
  const responseTime = { mean: 1, p50: 2, p95: 3, p99: 1_000 * (number + 1), max: 15_000 };
  const figures = { count: 17, failed: 10, perSecond: 0.85, responseTime };
  const requests = [figures, { ...figures, load: 'users', name: 'GET /report' }] as PushedResult['requests'];
  const usual = pushedResult();
  await push.scenarioEnded({ ...usual, requests, shown: { ...usual.shown, ...shown } });
}

describe.skipIf(skipped !== undefined)('four runs of yesterday', { timeout: 60_000 }, () => {
  let folder: string;
  let prometheus: Prometheus;

  beforeAll(async () => {
    folder = mkdtempSync(join(tmpdir(), 'windtunnel-runs-'));
    const pushed = otlpStandIn('global: {}\n');
    for (const [number, shown] of [{}, FAILED, {}, undefined].entries()) await pushRun(number, shown, pushed.keep);
    prometheus = await pushed.loaded(folder);
  }, 120_000);

  afterAll(async () => {
    await prometheus?.[Symbol.asyncDispose]();
    rmSync(folder, { recursive: true, force: true });
  });

  const today = FIRST_START + DAY;
  const view = (startSeconds: number, endSeconds: number): View => ({ startSeconds, endSeconds, chosen: { run: 'r1' } });
  const ofRun = view(startOf(1), startOf(1) + SECONDS);
  const ofDay = view(today - DAY - 600, today - 600);
  const month = { startSeconds: today - 30 * DAY, endSeconds: today, chosen: {} };
  const numbers = (series: Series | undefined): number[] => (series?.values ?? []).map(([, value]) => Number(value));
  const rowsOf = async (dashboard: Dashboard, title: string, shown: View) =>
    shownRows(dashboard, await shownPanels(dashboard, prometheus, shown), title);
  const listed = async () => (await rowsOf(runs, 'Runs', month)).sort((a, b) => Number(a['started']) - Number(b['started']));

  test('are listed with their verdicts and figures, and each has a point in the trend', async () => {
    const rows = await listed();
    expect(
      rows.map(({ run, commit, verdict, reason, p99, compare: hasEarlier }) => [run, commit, verdict, reason, p99, hasEarlier]),
    ).toEqual([
      ['r0', 'eb14d2c', 'passed', undefined, 1, 0],
      ['r1', '0012345', 'thresholds not held', 'threshold checks rate>0.99 did not hold', 2, 1],
      ['r2', 'eb14d2c', 'passed', undefined, 3, 1],
      ['r3', undefined, 'no verdict', undefined, undefined, 1],
    ]);
    const trend = (await shownPanels(runs, prometheus, month)).get('p99') ?? [];
    expect(trend.map((points) => points.flatMap(numbers).sort((a, b) => a - b))).toEqual([
      [0, 1, 2].map((run) => 1_000 * startOf(run)),
      [1, 2, 3],
    ]);
  });

  test('a row leads to its run at its own time range, which begins with the verdict', async () => {
    const link = parseLink(shownLink(runs, 'Runs', 'started', known((await listed())[1], 'a row')));
    expect(link.chosen).toEqual({ run: 'r1', scenario: 'shop' });
    expect([link.startSeconds, link.endSeconds].map((at) => Math.round(at - startOf(1)))).toEqual([-5, SECONDS + 5]);
    const panels = await shownPanels(home, prometheus, link);
    expect([...panels.keys()][0]).toBe('Verdict');
    expect(panels.get('Verdict')?.[0]).toMatchObject([{ metric: { verdict: 'thresholds not held' } }]);
    const ranked = shownRows(home, panels, 'Reasons').sort((a, b) => Number(a['rank']) - Number(b['rank']));
    expect(ranked).toMatchObject(known(FAILED.reasons, 'reasons'));
    expect(shownRows(home, panels, 'Thresholds and checks')).toMatchObject(known(FAILED.judgements, 'judgements'));
    expect(shownRows(home, panels, 'Findings')).toMatchObject([{ finding: 'an N+1 query' }]);
    expect(shownRows(home, panels, 'Faults of the run')).toMatchObject([{ fault: 'crash of api' }]);
    expect(shownRows(home, panels, 'Slowest traces of whole operations: up to 3 successes and 3 failures')).toMatchObject([
      { 'response time': 0.03, page: 'results/r1/report.html' },
    ]);
  });

  test('without a choice, the dashboard of a run shows the latest one, which was killed and is no pass', async () => {
    const panels = await shownPanels(home, prometheus, { ...view(today - 900, today), chosen: {} });
    expect(panels.get('Verdict')?.[0]).toMatchObject([{ metric: { run: 'r3', verdict: 'no verdict' } }]);
    expect(shownTiles(home, panels)['Verdict']).toEqual([-1]);
  });

  test('a row leads to a comparison with the run before it, and no later run is offered as the base', async () => {
    const base = known(
      compare.templating?.list?.find(({ name }) => name === 'base'),
      'a variable',
    );
    const offered = [];
    for (const row of await listed()) {
      const link = parseLink(shownLink(runs, 'Runs', 'compare', row));
      const values = await variableValues(compare, prometheus, link);
      offered.push([values['base'], await variableOptions(base, values, prometheus, link)]);
    }
    expect(offered).toEqual([
      ['', []],
      ['r0', ['r0']],
      ['r1', ['r1', 'r0']],
      ['r2', ['r2', 'r1', 'r0']],
    ]);
  });

  test.each([
    ['of the run', ofRun, 0],
    ['that ends in its middle', view(startOf(1), startOf(1) + 4), 1],
    ['of 24 hours', ofDay, 2],
    ['of the last 15 minutes', view(today - 900, today), 1],
  ])("a run's figures are the same in a time range %s, and the page says whether the charts show it", async (_, shown, fit) => {
    const panels = await shownPanels(home, prometheus, shown);
    expect(shownTiles(home, panels)).toEqual({ Verdict: [99], Rate: [0.85], Errors: [10 / 17], p50: [0.002], p99: [2] });
    expect(shownRows(home, panels, 'Requests')).toMatchObject([{ name: 'GET /report', count: 17, 'p99 (ok)': 2 }]);
    expect(shownRows(home, panels, 'Errors by code')).toMatchObject([{ code: 'HTTP_503', count: 10 }]);
    expect(shownRows(home, panels, 'Run')).toMatchObject([{ run: 'r1', 'the charts': fit }]);
  });

  test.each([
    ['of the run', ofRun],
    ['of 24 hours', ofDay],
  ])('the peak rate, the fault and the election are in the time range %s', async (_, shown) => {
    expect(shownTiles(overview, await shownPanels(overview, prometheus, shown))['Peak rate']).toEqual([1_000]);
    const values = await variableValues(overview, prometheus, shown);
    const range = { ...shown, stepSeconds: stepSecondsOf(shown) };
    const marks = annotationQueries(overview).map(({ expr }) => prometheus.queryRange(fillIn(expr, values), range));
    expect(await Promise.all(marks)).toMatchObject([[{ metric: FAULT }], [{ metric: { run: 'r1' } }]]);
  });

  test('the first values of a series are drawn, and so is a route of 14 s', async () => {
    const panels = await shownPanels(home, prometheus, ofRun);
    const line = (title: string, name: string): number[] =>
      numbers(panels.get(title)?.[0]?.find(({ metric }) => metric['name'] === name));
    expect(Math.max(...line('Errors by request', 'POST /login'))).toBeGreaterThanOrEqual(2.5);
    expect(line('p99 by request', 'GET /report').at(-1)).toBeGreaterThan(14);
    expect(line('p99 by request', 'GET /report').at(-1)).toBeLessThan(14 * 1.28);
  });

  test("the tables' searches in Jaeger name the run", async () => {
    const [row] = await rowsOf(home, 'Requests', ofRun);
    const link = new URL(shownLink(home, 'Requests', 'name', known(row, 'a row'), { jaeger: 'http://jaeger' }));
    expect(JSON.parse(link.searchParams.get('tags') ?? '')).toEqual({
      'windtunnel.run': 'r1',
      'windtunnel.scenario': 'shop',
      'windtunnel.operation': 'GET /report',
    });
  });

  test.each([
    ['of the run', ofRun],
    ['of 24 hours', ofDay],
  ])("a cluster's costs are those of its result in the time range %s, and an unseen figure is not 0", async (_, shown) => {
    const panels = await shownPanels(cluster, prometheus, shown);
    const place = { run: 'r1', scenario: 'shop' };
    expect(shownRows(cluster, panels, 'Cost of an operation')).toEqual([
      { ...place, account: 'each write', 'bytes to disk': 12_288, 'CPU time': 0.002, 'messages between members': 4 },
    ]);
    expect(shownRows(cluster, panels, 'Cost of a fault')).toEqual([
      { ...place, account: 'crash of leader', 'time without service': 1.2, elections: 0 },
    ]);
  });

  test("a cluster has its roles, who reaches whom, and its members' own metrics", async () => {
    const panels = await shownPanels(cluster, prometheus, { ...ofRun, chosen: { run: 'r1', metric: 'distributed_raft_term' } });
    /** Returns each change of a row's state, such as 'blocked from 8'. */
    const changes = (title: string): string[][] => {
      const [mapping] = panelsOf(cluster).find((panel) => panel.title === title)?.fieldConfig?.defaults.mappings ?? [];
      const words = known(mapping, 'a mapping').options as Record<string, { text: string }>;
      return (panels.get(title)?.[0] ?? []).map(({ values }) =>
        values
          .filter(([, value], at) => value !== values[at - 1]?.[1])
          .map(([at, value]) => `${words[value]?.text} from ${at - startOf(1)}`),
      );
    };
    expect(changes('Roles')).toEqual([['leader from 0', 'follower from 11', 'down from 15']]);
    expect(changes('Who reaches whom')).toEqual([
      ['reaches from 1', 'blocked from 8', 'reaches from 11'],
      ['reaches from 1', 'slowed from 8', 'reaches from 11'],
      ['silent from 1'],
    ]);
    expect(numbers(panels.get('Commit time')?.[0]?.[0]).at(-1)).toBeCloseTo(0.008, 3);
    expect(numbers(panels.get('Round trips')?.[0]?.[0]).at(-1)).toBeCloseTo(0.2, 2);
    expect(panels.get('Own metric')?.map(([series]) => [...new Set(numbers(series))])).toEqual([[], [], [1, 2]]);
  });
});
