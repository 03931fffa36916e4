import { describe, expect, test } from 'vitest';
import { compareRuns } from '../../compare/recorded/compare.ts';
import { LatencyHistogram } from '../../result/statistics/histogram.ts';
import { latencyOf } from '../../result/parts/latency.ts';
import type { Run, ScenarioResult } from '../../result/schema.ts';
import { sampleRun, withRows } from '../../result/testing/sample-run.ts';
import type { PageData } from './client/chart-data.ts';
import { renderComparisonPage } from './comparison-page.ts';
import { findingsPart } from './parts/findings-part.ts';
import { markup } from './html/markup.ts';
import { renderContent } from './page.ts';
import { seriesStyle } from './charts/shades.ts';
import { HARM, troubledRun } from './testing/runs.ts';

const [STEADY] = sampleRun().scenarios as [ScenarioResult];
const runOf = (scenario: ScenarioResult): Run => ({ ...sampleRun(), microbenchmarks: [], scenarios: [scenario] });
const wordsOf = (html: string) => html.replaceAll(/<[^>]*>/g, ' ').replaceAll(/\s+/g, ' ');

function shown(changes: Partial<ScenarioResult>, scenario = STEADY) {
  const { body, data } = renderContent(runOf({ ...scenario, ...changes }), { isBesideResult: true });
  const series = (title: string) =>
    Object.fromEntries(
      data.charts.find((chart) => chart.title === title)?.series.map(({ label, values }) => [label, values]) ?? [],
    );
  return { body, data, series, first: wordsOf(body.slice(0, body.indexOf('Over time'))) };
}

describe('the first screen', () => {
  const responseTime = { mean: 5, p50: 4, p95: 20, p99: 80, max: 120 };
  const requests = [{ count: 1_000, failed: 25, perSecond: 97.5, okPerSecond: 95, timed: 1_000, inWarmUp: 0, responseTime }];

  test('of a plain run has its figures, and no verdict that nobody asked for', () => {
    const verdicts = { fast: 'unchecked', correct: 'unchecked', explained: 'partial', changed: 'unchecked' } as const;
    const { first } = shown({ requests, verdicts, thresholds: [], checks: [] });
    expect(first).toMatch(
      /rate 97\.5\/s 1,000 operations errors 2\.50% 25 of 1,000 failed p50 4\.00ms .* p99 80\.0ms the slowest took 120ms/,
    );
    expect(first).not.toContain('?');
  });

  test('draws no sparkline beside a figure without a value', () => {
    const { body } = shown({ requests: [{ ...requests[0], timed: 30 }] });
    const tiles = [...body.matchAll(/<div class="tile"><dt>(p\d+)<\/dt><dd><strong class="">(.*?)<\/strong>(<svg)?/g)];
    expect(tiles.map(([, name, text, drawing]) => [name, text, drawing !== undefined])).toEqual([
      ['p50', '4.00ms', true],
      ['p95', '20.0ms†', true],
      ['p99', '–', false],
    ]);
  });

  test('says when a percentile is only a bound', () => {
    const loads = [{ load: 'registers', ended: 1_000, ok: 975, failed: 25, dropped: 3, runningMs: 1, okPerSecond: 95 }];
    expect(shown({ requests, loads }).first).toContain('p99 ≥80.0ms dropped requests');
  });

  test('draws a violation before the chart, and marks it there', () => {
    const { body, data, first } = shown({}, troubledRun().scenarios[1]);
    expect(first).toMatch(/violated linearizability at 16\.2s .* process 3 process 5 .*write 812 .*read 640/);
    expect(body).toContain('<rect class="stuck"');
    expect(data.groups[0]?.violations).toEqual([{ atS: 16.2, label: '✗ linearizability' }]);
  });

  test('has no link that leads nowhere', () => {
    const { body, first } = shown({}, troubledRun().scenarios[1]);
    expect(first).toMatch(/Finding api runs SELECT name .* 61 times .* Each call takes 1\.2ms\. Not known Why pricing failed/);
    const targets = [...body.matchAll(/href="#([^"]+)"/g)].map(([, id]) => id);
    expect(targets).toContain('scenario-1-violation');
    expect(targets.filter((id) => !body.includes(` id="${id}"`))).toEqual([]);
  });

  test('links a finding to its chart, or else to the section', () => {
    const finding = {
      kind: 'cpu',
      headline: 'CPU',
      sentence: 'busy',
      evidence: [],
      link: { to: 'chart', chart: 'cpu', member: 'api' },
    } as const;
    const scenario = { ...STEADY, diagnosis: { findings: [{ ...finding, evidence: [] }], notKnown: [], summary: '' } };
    const linkWith = (...ids: string[]) =>
      /href="#(.*?)"/.exec(markup`${findingsPart(scenario, 0, (id) => ids.includes(id))}`.text)?.[1];
    expect(linkWith('scenario-1-resources', 'scenario-1-resources-cpu')).toBe('scenario-1-resources-cpu');
    expect(linkWith('scenario-1-resources')).toBe('scenario-1-resources');
    expect(linkWith()).toBeUndefined();
  });

  test('has a row for each step of a flow, and its own metrics further down', () => {
    const steps = STEADY.statistics.filter(({ phase }) => phase === 'baseline').map((each) => ({ ...each, operation: HARM }));
    const ownMetrics = [{ kind: 'check', load: 'shop', name: 'has a price', count: 200, passed: 150 } as const];
    const { first, body } = shown({ ownMetrics }, withRows({ ...STEADY, steps }));
    expect(first).toMatch(/count ops\/s failed mean p50 p95 p99 max .*longlong.* [\d.]+ 0% [\d.]+ms/);
    expect(wordsOf(body)).toContain('has a price 75.0% 50 200');
    expect(body).not.toContain('<img');
  });
});

test('a row of latencies has its name in the first column, which stays in view on a phone', () => {
  const [table] = /aria-label="Latency">.*?<\/table>/s.exec(shown({}).body) ?? [''];
  const names = [...table.matchAll(/<th scope="row".*?<\/th>/g)].map(([cell]) => wordsOf(cell).trim());
  expect(names.slice(0, 2)).toEqual(['phase warmup', 'phase baseline']);
});

describe('charts', () => {
  test('a short stall stays short, although its percentiles were taken over five seconds', () => {
    const timeline = STEADY.timeline
      .slice(0, 5)
      .map((second, at) => ({ ...second, p50: 2, p95: at === 2 ? 870 : 4, p99: 850, max: at === 2 ? 900 : 5 }));
    expect(shown({ timeline }).series('Response time')['p99']).toEqual([5, 5, 870, 5, 5]);
  });

  test('are split by operation, as rates, without the incomplete last interval', () => {
    const course = {
      load: 'shop',
      ok: [20, 40, 1],
      failed: [0, 0, 0],
      p50: [3, null, 1],
      p99: [null, null, null],
      max: [9, null, 1],
    };
    const operations = [
      { ...course, operation: 'list' },
      { ...course, operation: 'buy', failed: [0, 6, 0] },
    ];
    const { series } = shown({ durationMs: 4_100, operationTimelines: { intervalMs: 2_000, operations } });
    expect(series('Throughput by operation')).toEqual({ list: [10, 20], buy: [10, 20] });
    expect(series('Failures by operation')).toEqual({ buy: [0, 3] });
    expect(series('Slowest by operation')['buy']).toEqual([9, null]);
  });

  test('give a route the same colour for its users and for its requests', () => {
    const course = { ok: [20, 40], failed: [0, 0], p50: [3, 3], p99: [9, 9], max: [9, 9] };
    const routes = ['GET /orders', 'GET /cart'].map((name, at) => ({ load: `url${at + 1}`, name, isFixed: true }));
    const operations = routes.toReversed().map(({ load }) => ({ ...course, load, operation: 'GET' }));
    const users = routes.map(({ load }) => ({ load, counts: [1, 2] }));
    const { charts } = shown({ routes, users, operationTimelines: { intervalMs: 1_000, operations } }).data;
    const listColours = (title: string) =>
      routes.map(({ name }) => charts.find((chart) => chart.title === title).series.find(({ label }) => label === name).colour);
    expect(listColours('Concurrency')).toEqual(listColours('Throughput by operation'));
  });

  test('no two lines of one look the same', () => {
    expect(new Set(Array.from({ length: 24 }, (_, number) => JSON.stringify(seriesStyle(number)))).size).toBe(24);
    for (const { title, series } of shown({}, troubledRun().scenarios[1]).data.charts)
      expect(new Set(series.map(({ colour, style }) => colour + style)).size, title).toBe(series.length);
  });
});

describe('the page of a comparison', () => {
  /** A run whose answers all take this long. @param bucket that of `Distribution` */
  function taking(ms: number, bucket: number, seconds: number): Run {
    const times = new LatencyHistogram();
    for (let count = 0; count < 2_000; count++) times.record(ms * 1_000);
    const statistics = STEADY.statistics.map((each) => ({ ...each, count: 2_000, responseTime: latencyOf(times) }));
    const timeline = STEADY.timeline
      .slice(0, seconds)
      .map((second) => ({ ...second, p50: ms, p95: ms, p99: ms, max: ms, distribution: [bucket, 7] }));
    return runOf(withRows({ ...STEADY, description: HARM, headline: [], statistics, timeline, durationMs: seconds * 1_000 }));
  }
  const [base, head] = [taking(1.1, 30, 4), taking(11, 40, 5)];
  const page = renderComparisonPage([compareRuns(base, head)], [base, head]);
  const { charts } = JSON.parse(/id="data">(.*?)<\/script>/.exec(page)?.[1] ?? '') as PageData;
  const lines = (title: string) =>
    charts.find((chart) => chart.title === title)?.series.map(({ label, values }) => [label, values]);

  test('begins with a slowdown, and keeps text as text', () => {
    const words = wordsOf(page.slice(page.indexOf('<main'), page.indexOf('<script')));
    expect(words).toMatch(/^ ! up to 10 times slower; times are only reported exit code 0 read p50: 1\.10ms → 11\.0ms \(x10\)/);
    expect(words).toContain('p99 11.0ms x10.0 1.10ms in the base');
    expect(page).not.toContain('<img');
  });

  test('lays distributions and courses over each other', () => {
    const zeros = Array.from({ length: 10 }, () => 0);
    expect(lines('Response times')).toEqual([
      ['base', [0, 1, ...zeros, 0]],
      ['head', [0, ...zeros, 1, 0]],
    ]);
    expect(lines('p99')).toEqual([
      ['base', [1.1, 1.1, 1.1, 1.1, null]],
      ['head', [11, 11, 11, 11, 11]],
    ]);
    expect(lines('Response time by percentile')).toHaveLength(2);
  });

  test('has no ratio beside a figure without a value', () => {
    const few = runOf({ ...head.scenarios[0], requests: head.scenarios[0].requests.map((row) => ({ ...row, timed: 30 })) });
    expect(wordsOf(renderComparisonPage([compareRuns(base, few)], [base, few]))).toContain('p99 – 1.10ms in the base');
  });

  test('names each cell of a row, because a phone wraps the row and hides the headings', () => {
    const [row] = /<table class="wraps-rows">.*?<tbody>.*?<\/tr>/s.exec(page) ?? [''];
    expect([...row.matchAll(/data-head="(.*?)"/g)].map(([, name]) => name).slice(0, 4)).toEqual([
      'figure',
      'base',
      'head',
      'change',
    ]);
  });

  test('leaves the second in which the warm-up ends out of the distributions', () => {
    const [scenario] = base.scenarios;
    const timeline = scenario.timeline.map((second, at) => ({
      ...second,
      phase: 'baseline',
      distribution: [at === 0 ? 40 : 30, 7],
    }));
    const run = runOf({ ...scenario, timeline, phases: [{ phase: 'warmup', startMs: 0, endMs: 500 }] });
    const [, json] = /id="data">(.*?)<\/script>/.exec(renderComparisonPage([compareRuns(run, run)], [run, run]));
    const chart = (JSON.parse(json) as PageData).charts.find(({ title }) => title === 'Response times');
    expect(chart.series[0].values).toEqual([0, 1, 0]);
  });

  test('has bars to scale', () => {
    const [, before, after] = /class="base" width="([\d.]+)".*?class="head" y="8" width="([\d.]+)"/.exec(page) ?? [];
    expect(Number(after) / Number(before)).toBeCloseTo(10, 0);
  });
});

test.for([
  [undefined, 'failed in the survey'],
  [['10.0.0.5:25'], 'blocked in the survey'],
] as const)('a route that fails only in the survey, with the outside servers %j, has the badge "%s"', ([outside, badge]) => {
  const routes = [{ load: 'users', name: 'POST /mail', sent: 3, failed: 3, outside }];
  expect(shown({ survey: { durationMs: 900, rounds: 3, routes } }).body).toContain(`>${badge}</span>`);
});
