import { expect, test } from 'vitest';
import { renderComparisonMarkdown } from '../../report/formats/comparison-markdown.ts';
import { renderComparisonPage } from '../../report/page/comparison-page.ts';
import { renderComparison } from '../../report/text/comparison/comparison-text.ts';
import { LatencyHistogram } from '../../result/statistics/histogram.ts';
import type { CriticalPath, Run, ScenarioResult, Statistic } from '../../result/schema.ts';
import { sampleRun, withRows } from '../../result/testing/sample-run.ts';
import { compareRuns } from '../recorded/compare.ts';
import { asJson, checked } from '../testing/documents.ts';

type Parts = Record<`${string}: ${string}`, readonly [ms: number, calls?: number]>;

const SAMPLE = sampleRun();

/** A run whose requests all spent their time like this. */
function runOf(parts: Parts, more: Partial<ScenarioResult> = {}): Run {
  const scenario = SAMPLE.scenarios[0] as ScenarioResult;
  const ms = Object.values(parts).reduce((sum, [each]) => sum + each, 0);
  const histogram = new LatencyHistogram();
  for (let count = 0; count < 5_000; count++) histogram.record(ms * 1_000);
  const statistic = scenario.statistics.at(-1) as Statistic;
  const shares = Object.entries(parts).map(([part, [own, calls = 1]]) => ({ part, share: own / ms, calls }));
  // Traces lie only near their percentile.
  const criticalPaths = ['p50', 'p90', 'p99'].map(
    (bucket) => ({ load: 'registers', phase: 'baseline', bucket, traces: 5, responseMs: 1.1 * ms, shares }) as CriticalPath,
  );
  const own: ScenarioResult = {
    ...scenario,
    statistics: [{ ...statistic, responseTime: { ...statistic.responseTime, histogram: histogram.encode() } }],
    headline: [{ phase: 'baseline', ended: 5_000, failed: 0, dropped: 0, okPerSecond: 500, timed: 5_000, p50: ms, p99: ms }],
    traces: { kept: 0, incomplete: 0, spansReceived: 0, spansDropped: 0, spansLost: 0, list: [], criticalPaths },
    diagnosis: { findings: [], notKnown: [], summary: '' },
    ...more,
  };
  return { ...SAMPLE, microbenchmarks: [], scenarios: [withRows(own)] };
}

const BASE = runOf({ 'shop: SELECT ?': [7], 'pricing: GET /': [3] });
const SLOW: Parts = { 'shop: SELECT ?': [10], 'pricing: GET /': [95] };
const renderAgainstBase = (head: Run) => renderComparison(checked(compareRuns(BASE, head)), { colour: false, width: 140 });

test('a large slowdown opens the comparison, with the part that grew', () => {
  const text = renderAgainstBase(runOf(SLOW));
  expect(text).toMatch(/^ {2}! up to 1[01] times slower; times are only reported \(exit code 0\)$/m);
  expect(text).toContain('    - `steady` p99 +95.0ms: 92.0ms in `pricing: GET /`\n');
  expect(text).not.toMatch(/✓|p90/);
});

test('one that cannot be judged gets no tick either', () => {
  expect(renderAgainstBase(runOf(SLOW, { invalid: ['arrivals were dropped'] }))).toMatch(
    /\? the times are undecided, so a slowdown may go unseen \(exit code 0\)/,
  );
  expect(renderAgainstBase(runOf({ 'shop: SELECT ?': [10] }, { invalid: ['late'] }))).toContain('? the times are undecided');
  expect(renderAgainstBase(runOf({ 'shop: SELECT ?': [19], 'pricing: GET /': [3] }))).toContain(
    '? up to 2.2 times slower, which may be noise',
  );
});

test('many more failures open the comparison, also where no threshold forbids them', () => {
  const failing = (fail: number, parts: Parts = { 'shop: SELECT ?': [7], 'pricing: GET /': [3] }) =>
    runOf(parts, { totals: { ...(BASE.scenarios[0] as ScenarioResult).totals, ok: 1_000 - fail, fail, info: 0 } });
  const text = (base: Run, head: Run) => renderComparison(checked(compareRuns(base, head)), { colour: false, width: 140 });
  expect(text(failing(0), failing(320))).toContain(
    '! more requests fail, which faults or chance may explain (exit code 0)\n    - `steady`: 32.0% of requests failed, 0% before',
  );
  expect(text(failing(0), failing(320, SLOW))).toMatch(
    /! more requests fail, .*; up to 1[01] times slower, which is only reported/,
  );
  expect(text(failing(400), failing(600))).toContain('! more requests fail');
  expect(renderComparisonMarkdown(compareRuns(failing(0), failing(20)))).toMatch(/^\*\*Windtunnel ⚠️ more requests fail/);
  for (const [base, head] of [
    [0, 5],
    [300, 320],
    [320, 0],
  ] as const)
    expect(text(failing(base), failing(head))).toContain('✓');
});

test('a scenario that cannot be compared is named, also beside one that can', () => {
  const beside = (run: Run): Run => ({
    ...run,
    scenarios: [...run.scenarios, { ...(BASE.scenarios[0] as ScenarioResult), name: 'other' }],
  });
  const few = new LatencyHistogram();
  few.record(2_000_000);
  const statistics = (BASE.scenarios[0] as ScenarioResult).statistics.map((each) => ({
    ...each,
    responseTime: { ...each.responseTime, histogram: few.encode() },
  }));
  for (const [more, reason, opening] of [
    [{ invalid: ['late'] }, 'INVALID in HEAD: late', 'no regression found, but some times are undecided (exit code 0)'],
    [
      { statistics },
      'too few samples in HEAD',
      'up to 200 times slower, which may be noise between separate runs (exit code 0)\n    `steady cas` p50: 10.0ms → 2.0s (x200)',
    ],
  ] satisfies [Partial<ScenarioResult>, string, string][]) {
    const comparison = compareRuns(beside(BASE), beside(runOf({ 'shop: SELECT ?': [10] }, more)));
    expect(renderComparison(comparison, { colour: false, width: 140 })).toContain(
      `? ${opening}\n    - \`steady\` is undecided: ${reason}\n`,
    );
  }
});

test("the machine's speed only weakens a scenario's change, and leaves a fixed rate alone", () => {
  const compared = (ms: number, machine: number, executor = 'constant-arrival-rate') => {
    const on = (time: number, speed: number): Run => ({
      ...runOf({ 'shop: SELECT ?': [time] }, { configuration: { loads: { registers: { executor } } } }),
      yardstick: {
        version: 1,
        arithmetic: speed,
        allocation: speed,
        memory: speed,
        systemCall: speed,
        fsync: speed,
        loopback: speed,
      },
    });
    const { measurements } = asJson(compareRuns(on(10, 1), on(ms, machine)));
    return { p50: measurements[0], rate: measurements.find(({ metric }) => metric === 'successes') };
  };
  for (const [ms, machine, corrected, verdict] of [
    [80, 0.4, 8, 'slower'],
    [80, 2, 4, 'slower'],
    [30, 10, 1, 'inconclusive'],
    [10, 0.4, 1, 'same'],
    [2, 2, 0.2, 'faster'],
  ] as const)
    expect(compared(ms, machine).p50).toMatchObject({ corrected: expect.closeTo(corrected, 1) as number, verdict });
  expect(compared(10, 0.4).rate).not.toHaveProperty('corrected');
  expect(compared(10, 0.4, 'constant-vus').rate?.corrected).toBe(1);
});

test('the same times and quicker ones name no part', () => {
  for (const ms of [8, 1]) {
    const text = renderAgainstBase(runOf({ 'shop: SELECT ?': [ms], 'pricing: GET /': [3] }));
    expect(text).toContain('✓ no regression found');
    expect(text).not.toContain(' - ');
  }
});

test('a loop that was minor in BASE is new only if it has changed', () => {
  const withLoop = (times: number, more = {}) => {
    const sentence = `\`shop\` runs a query ${times} times.`;
    const link = { to: 'log', member: 'shop' } as const;
    const finding = { kind: 'n-plus-one', service: 'shop', sentence, conclusion: sentence, evidence: [], link, ...more };
    return runOf(SLOW, { diagnosis: { findings: [finding], notKnown: [], summary: '' } });
  };
  const base = withLoop(15, { minor: true });
  expect(JSON.stringify(compareRuns(base, withLoop(15)))).not.toContain('newFindings');
  expect(JSON.stringify(compareRuns(base, withLoop(60)))).toContain('newFindings');
});

test('more calls and new findings are said, and stay text in markdown', () => {
  const link = { to: 'log', member: 'shop' } as const;
  const findings = [{ kind: 'n-plus-one', service: 'shop', sentence: '`shop` runs @all 60 times.', evidence: [], link }];
  const head = runOf(
    { 'shop: SELECT ?': [70, 60], 'pricing: GET /': [3] },
    { diagnosis: { findings, notKnown: [], summary: '' } },
  );
  expect(renderAgainstBase(head)).toMatch(
    /63\.0ms in `shop: SELECT \?` \(60 calls, 1 before\)\n {4}- new in HEAD: `shop` runs @all/,
  );
  const markdown = renderComparisonMarkdown(compareRuns(BASE, head));
  expect(markdown).toMatch(/^\*\*Windtunnel ⚠️ up to 7\.3 times slower/);
  expect(markdown).not.toContain('@all');
  expect(renderComparisonPage([compareRuns(BASE, head)])).toContain('new in HEAD: <code>shop</code> runs');
  expect(compareRuns(head, head).newFindings).toBeUndefined();

  const cheap = runOf(SLOW, { diagnosis: { findings: [{ ...findings[0], minor: true }], notKnown: [], summary: '' } });
  expect(compareRuns(cheap, head).newFindings).toHaveLength(1);
  expect(compareRuns(BASE, cheap).newFindings).toBeUndefined();
});
