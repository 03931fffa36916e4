import { expect, test } from 'vitest';
import { compareRuns } from '../../../compare/recorded/compare.ts';
import { emptyRun, sample } from '../../../compare/testing/recordings.ts';
import { trendsOf } from '../../../compare/trends/trends.ts';
import { latencyOf } from '../../../result/parts/latency.ts';
import type { Run, ScenarioResult } from '../../../result/schema.ts';
import { showLoadRow } from '../../../result/shown-names.ts';
import { LatencyHistogram } from '../../../result/statistics/histogram.ts';
import { renderComparisonMarkdown } from '../../formats/comparison-markdown.ts';
import { renderComparisonPage } from '../../page/comparison-page.ts';
import { renderComparison } from './comparison-text.ts';
import { withRows } from '../../../result/testing/sample-run.ts';
import { asJson } from '../../../compare/testing/documents.ts';
import type { RecordedTimeRow } from '../../../result/documents/recorded-rows.ts';

const TERMINAL = { colour: false, width: 120 };
const configuration = { loads: { url1: { workload: { kind: 'http', method: 'GET', url: 'http://shop/orders?key=hunter2' } } } };

/** A service that waits for `ms`, on a machine whose fixed work takes `speed`. */
function waiting(ms: number, speed: number): Run {
  const times = new LatencyHistogram();
  for (let count = 0; count < 100; count++) times.record(ms * 1_000);
  const cell = { load: 'url1', operation: 'GET', outcome: 'ok', phase: 'baseline', count: 100 } as const;
  const statistics = [{ ...cell, responseTime: latencyOf(times), serviceTime: latencyOf(times) }];
  return emptyRun({
    id: `waits-${ms}`,
    environment: { ...emptyRun().environment, git: { commit: `abcd${ms}`, dirty: false } },
    yardstick: { version: 1, arithmetic: speed, allocation: 1, memory: 1, systemCall: speed, fsync: speed, loopback: speed },
    scenarios: [withRows({ ...(sample().scenarios[0] as ScenarioResult), configuration, statistics })],
  });
}

const RUNS = [waiting(200, 1), waiting(290, 1.4), waiting(440, 1.86)] as const;
const COMPARISONS = RUNS.slice(1).map((head) => compareRuns(RUNS[0], head));

test.each([
  ['text', () => renderComparison(COMPARISONS, TERMINAL)],
  ['Markdown', () => renderComparisonMarkdown(COMPARISONS)],
  ['page', () => /<main.*<\/main>/s.exec(renderComparisonPage(COMPARISONS, RUNS))?.[0] ?? ''],
])('the %s of three commits has one table of measured ratios, and each caveat once', (_, render) => {
  const words = render()
    .replaceAll(/&#(\d+);/g, (_entity, code) => String.fromCodePoint(Number(code)))
    .replaceAll(/(<[^>]*>|[|`\s])+/g, ' ');
  expect(words).toMatch(
    /up to 2\.2 times slower.*abcd440: GET \/orders\?key=\*{3} p50: 200ms → 440ms \(x2\.2\).*abcd200 abcd290 abcd440/,
  );
  for (const once of ['GET /orders?key=*** p50 200ms 290ms (x1.45) 440ms (x2.20)', 'A fixed test', 'do not fail this command'])
    expect(words.split(once), once).toHaveLength(2);
  expect(words).toMatch(/Compared: (\d+) of \1 timings\. Correctness was judged in 1 of 1 scenario\. $/);
});

test('a slower machine puts a longer wait in doubt, and does not make it the same', () => {
  const text = renderComparison(compareRuns(RUNS[0], RUNS[1]), TERMINAL);
  expect(text).toMatch(/200ms +290ms +x1\.45 +1\.45 to 1\.45 +undecided\n.*the machine's speed differed/);
  expect(text).not.toContain('✓');
});

test('a tail that grew much more than the median leads', () => {
  const comparison = compareRuns(RUNS[0], RUNS[1]);
  const tail = {
    ...(comparison.measurements[0] as RecordedTimeRow),
    metric: 'url1 GET baseline p99',
    figure: 'p99',
    head: { value: 460 },
    ratio: 2.3,
  };
  comparison.measurements.push(tail);
  expect(renderComparison(comparison, TERMINAL)).toContain('(exit code 0)\n    `GET /orders?key=***` p99: 200ms → 460ms (x2.3)');
});

test('a row of --url shows its path, and keeps its ids', () => {
  expect(asJson(COMPARISONS[0]).measurements[0]).toMatchObject({
    metric: 'url1 GET baseline p50',
    row: 'GET',
    label: 'GET /orders?key=***',
  });
  expect(showLoadRow('url1', RUNS[0].scenarios[0] as ScenarioResult)).toBe('GET /orders?key=***');
  for (const metric of ['/orders p50', 'steady GET p50', 'url1 GET baseline p50'])
    expect(trendsOf(RUNS, { refused: [], metric }).series).toMatchObject([{ label: 'steady GET /orders?key=*** p50' }]);
});

test('incomparable times do not count as compared, and their tiles have no ratio', () => {
  const runs = [waiting(200, 1), waiting(440, 1)] as const;
  for (const each of runs.flatMap(({ scenarios }) => scenarios)) each.verdicts = { ...each.verdicts, correct: 'unchecked' };
  const renderTiles = () => /<dl class="tiles">.*?<\/dl>/s.exec(renderComparisonPage([compareRuns(...runs)], runs))?.[0];
  expect(renderTiles()).toContain('class="ratio"');
  (runs[1].scenarios[0] as ScenarioResult).invalid = ['late'];
  expect(renderTiles()).not.toContain('class="ratio"');
  expect(renderTiles()).toContain('in the base, undecided');
  expect(renderComparison(compareRuns(...runs), TERMINAL)).toMatch(
    /Compared: 0 of \d timings\. 1 scenario has no correctness check to judge\.\n$/,
  );
});
