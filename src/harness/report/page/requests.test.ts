import { expect, test } from 'vitest';
import type { Run, ScenarioResult } from '../../result/schema.ts';
import { renderRunMarkdown } from '../formats/run-markdown.ts';
import { renderScreen } from '../text/screen.ts';
import { renderSummary } from '../text/summary.ts';
import { renderContent } from './page.ts';
import { flowRun } from './testing/flow-run.ts';
import { HARM } from './testing/runs.ts';

const OPTIONS = { path: 'run.json', width: 100, colour: false };
const FLOW = flowRun().scenarios[0] as ScenarioResult;
const runWith = (changes: Partial<ScenarioResult>): Run => ({ ...flowRun(), scenarios: [{ ...FLOW, ...changes }] });

function pageOf(run = flowRun()) {
  const { body, data } = renderContent(run, { isBesideResult: true });
  const words = body
    .replaceAll('<span class="few">', '')
    .replaceAll(/<[^>]*>/g, ' ')
    .replaceAll(/\s+/g, ' ');
  const valuesOf = (title: string) => data.charts.find((chart) => chart.title === title)?.series[0]?.values.slice(0, 2);
  return { body, words, valuesOf };
}

test('the page of a flow leads with its requests, and calls iterations by that name', () => {
  const { words, valuesOf } = pageOf();
  expect(words).toContain(
    'rate 150/s 1,500 requests errors 1.00% 15 of 1,500 failed p50 20.0ms half of the requests were faster',
  );
  expect(words).toContain(
    'name count req/s failed mean p50 p95 p99 max statuses requests 1,500 150 15 · 1.00% 21.0ms 20.0ms 40.0ms 60.0ms 80.0ms',
  );
  expect(words).toContain('GET / 750 75 0% 10.0ms 9.00ms 18.0ms 27.0ms† 36.0ms 200 700 404 50 POST /orders 750');
  expect(words).toContain('iterations 750 75 15 · 2.00% 111ms 110ms');
  expect(words).toContain('the times leave out the warm-up: 30 requests');
  expect(words).toContain('POST /orders HTTP_503 15 sold out');
  expect([valuesOf('Throughput'), valuesOf('Response time'), valuesOf('Concurrency')]).toEqual([
    [150, 150],
    [80, 80],
    [1, 2],
  ]);
  expect(valuesOf('Throughput of iterations')).toEqual(FLOW.timeline.slice(0, 2).map(({ ok }) => ok));
});

test('the page has statuses, bytes and the times of connections', () => {
  const { words, valuesOf } = pageOf();
  expect(words).toMatch(/2 KiB sent · 3 MiB received · .* · 12 connections made/);
  expect(words).toContain('connect 12 2.00ms 1.00ms† – –');
  expect(words).toContain('200 OK 1,435 95.7% 1,435 0 404 Not Found 50 3.33% 50 0 503 Service Unavailable 15 1.00% 0 15');
  expect(valuesOf('Transfer')).toEqual([1_048_600, 2_097_200].map((bytes) => expect.closeTo(bytes, -4) as number));
});

test('the name of a request stays text', () => {
  expect(pageOf(flowRun(HARM)).body).not.toContain('<img');
});

test('the screen, the summary and Markdown have the rows of the page', () => {
  const run = flowRun();
  for (const text of [renderScreen(run, OPTIONS), renderSummary(run, OPTIONS), renderRunMarkdown(run)]) {
    const words = text.replaceAll(/[|\\`]/g, '').replaceAll(/\s+/g, ' ');
    expect(words).toContain('requests 1,500 150 1.00% 20.0ms 40.0ms 60.0ms 80.0ms iterations 750 75 2.00% 110ms');
    expect(words).toContain('GET / 750 75 0% 9.00ms 18.0ms 27.0ms† 36.0ms');
    expect(words).toContain('† fewer than 10 responses were slower');
  }
  expect(renderSummary(run, OPTIONS)).toContain('the times leave out the warm-up: 30 requests');
});

test('dropped arrivals make the times of iterations a lower bound, but not those of requests', () => {
  const loads = [{ load: 'shop', ended: 750, ok: 735, failed: 15, dropped: 4, runningMs: 10_000, okPerSecond: 73.5 }];
  const screen = renderScreen(runWith({ loads }), OPTIONS).replaceAll(/\s+/g, ' ');
  expect(screen).toContain('requests 1,500 150 1.00% 0 20.0ms');
  expect(screen).toContain('iterations 750 75 2.00% 4 ≥110ms');
});

test('panels that have nothing to say are left out', () => {
  const path = { load: 'shop', phase: 'baseline', bucket: 'p99', traces: 1, responseMs: 9 } as const;
  const counts = { kept: 0, incomplete: 0, spansReceived: 0, spansDropped: 0, spansLost: 0, list: [] };
  const withPart = (share: NonNullable<ScenarioResult['traces']>['criticalPaths'][number]['shares'][number]) =>
    pageOf(runWith({ traces: { ...counts, criticalPaths: [{ ...path, shares: [share, { part: 'other', share: 0.9 }] }] } }))
      .words;
  expect(withPart({ part: 'network', kind: 'network', share: 0.1 })).not.toMatch(/Where the time went/);
  expect(withPart({ part: 'api: SELECT', kind: 'statement', share: 0.1 })).toContain('Where the time went');
  expect(pageOf(runWith({ network: undefined, users: undefined, stepFailures: undefined })).words).not.toMatch(
    /Network|Users|Failed requests/,
  );
});

test('an open question leads the page only if a threshold on times did not hold, and no outage says more', () => {
  const notKnown = [
    { sentence: 'Not known: where 40ms go.', wouldTell: 'Spans would tell.', load: 'shop', phase: 'baseline' } as const,
  ];
  const isFirst = (...failed: string[]): boolean => {
    const thresholds = failed.map((metric) => ({
      ...FLOW.thresholds[0],
      metric,
      threshold: metric === 'response_time' ? 'avg<1' : 'rate<0.01',
      passed: false,
    }));
    const { words } = pageOf(runWith({ diagnosis: { findings: [], notKnown, summary: '' }, thresholds }));
    expect(words).toContain('where 40ms go');
    return words.indexOf('where 40ms go') < words.indexOf('Over time');
  };
  expect([isFirst(), isFirst('response_time'), isFirst('response_time', 'operations_failed')]).toEqual([false, true, false]);
});
