import { expect, test } from 'vitest';
import { Random } from '../../../runtime/random.ts';
import { renderTrendsPage } from '../../report/page/trends-page.ts';
import { openingOf } from '../../report/text/comparison/comparison-format.ts';
import type { Run, ScenarioResult } from '../../result/schema.ts';
import { known } from '../../../runtime/assert.ts';
import { emptyRun, responseTimes, sample } from '../testing/recordings.ts';
import { trendsOf } from '../trends/trends.ts';
import { compareRuns } from './compare.ts';
import { withRows } from '../../result/testing/sample-run.ts';
import { asJson } from '../testing/documents.ts';

const [STEADY] = sample().scenarios as [ScenarioResult];
const CRASH = known(sample().scenarios.flatMap(({ faults }) => faults)[0], 'the sample has a crash');
const FIXED = { executor: 'constant-arrival-rate' };

function record(hasLinks: boolean, more: Partial<ScenarioResult> = {}, medianMs = 10, day = 0): Run {
  const statistics = [responseTimes(new Random(1), 'write', medianMs)];
  const scenario = { ...STEADY, configuration: {}, linkUse: { used: hasLinks }, statistics, ...more };
  return emptyRun({ id: `day-${day}`, startedAt: new Date(day * 86_400_000).toISOString(), scenarios: [withRows(scenario)] });
}

test.for<[string, boolean, number, string]>([
  ['lost its links and is slower', false, 100, 'slower'],
  ['lost its links and is faster', false, 1, 'incomparable'],
  ['lost its links and is as fast', false, 10, 'incomparable'],
  ['got links and is slower', true, 100, 'incomparable'],
  ['got links and is faster', true, 1, 'faster'],
])('a HEAD that %s', ([, hasLinks, medianMs, verdict]) => {
  const comparison = compareRuns(record(!hasLinks), record(hasLinks, {}, medianMs));
  expect(asJson(comparison).measurements[0]?.verdict).toBe(verdict);
  expect(openingOf([comparison])).toMatchObject({ symbol: verdict === 'slower' ? '!' : '?', exitCode: 0 });
});

test.for<[string, Partial<ScenarioResult>, string[]]>([
  ['fixed rates', { configuration: { loads: { a: FIXED, b: FIXED } } }, ['successes']],
  ['a closed loop beside a fixed rate', { configuration: { loads: { a: FIXED, b: { executor: 'constant-vus' } } } }, []],
  ['an election', { faults: [CRASH] }, ['crash 1: election', 'crash 1: first write']],
  ['a crash without an election', { faults: [{ ...CRASH, electionMs: undefined }] }, []],
])('with %s, compare and history join the same figures across links', ([, more, metrics]) => {
  const runs = [record(true, more), record(false, more, 10, 1)] as const;
  const compared = asJson(compareRuns(...runs)).measurements.filter(({ verdict }) => verdict !== 'incomparable');
  expect(compared.map(({ metric }) => metric)).toEqual(metrics);
  const continued = trendsOf(runs, { refused: [] }).series.filter(
    ({ points, quantity }) => points.length === 2 && quantity === undefined,
  );
  expect(continued.map(({ metric }) => metric)).toEqual(metrics.map((metric) => `steady ${metric}`));
});

test('the failures of a request stay in one series', () => {
  const write = responseTimes(new Random(1), 'write', 10);
  const statistics = [write, { ...write, outcome: 'fail' as const, count: 10 }];
  const { series } = trendsOf([record(true, { statistics }), record(false, { statistics }, 10, 1)], {
    refused: [],
    metric: 'failures',
  });
  expect(new Set(series.map(({ points }) => points.length))).toEqual(new Set([2]));
});

test('a slower election is named, but not the batches, which grow with the delay of links', () => {
  const withCluster = (electionMs: number, value: number): Partial<ScenarioResult> => ({
    faults: [{ ...CRASH, electionMs }],
    nodeFigures: [{ name: 'entries per append', unit: 'count', better: 'higher', value }],
  });
  const { cluster } = asJson(compareRuns(record(true, withCluster(400, 5)), record(false, withCluster(4_000, 1))));
  expect(cluster).toMatchObject([{ name: 'new leader after crash 1', verdict: 'worse' }]);
});

test('another rate leaves nothing to compare, and the headline says so', () => {
  const atRate = (rate: number): Partial<ScenarioResult> => ({
    configuration: { loads: { a: { ...FIXED, rate } } },
    faults: [CRASH],
  });
  const comparison = compareRuns(record(true, atRate(1)), record(false, atRate(2), 100));
  expect(asJson(comparison).measurements.filter(({ verdict }) => verdict !== 'incomparable')).toEqual([]);
  expect(openingOf([comparison]).words).toMatch(/^the times are undecided/);
});

test.for<[ScenarioResult['configuration'], Partial<ScenarioResult>, string]>([
  [{ readCalls: false }, {}, 'HEAD again with run --read-calls on, or BASE again with run --read-calls off'],
  [
    { readCalls: false, passes: 'both' },
    {},
    'HEAD again with run --passes combined --read-calls on, or BASE again with run --read-calls off',
  ],
  [
    { readCalls: false, system: { links: false } },
    { configuration: { system: { links: true } } },
    'HEAD again with run --links on --read-calls on, or BASE again with run --links off',
  ],
  [{}, {}, 'BASE again with run --read-calls off'],
  [{}, { linkUse: { used: true, keptFor: 'network' } }, 'both again in the same way'],
])('the remedy for a HEAD with %j and a BASE with %j', ([configuration, ofBase, remedy]) => {
  const { measurements } = asJson(compareRuns(record(true, ofBase), record(false, { configuration })));
  expect(measurements[0]?.reason?.split('; record ')[1]).toBe(remedy);
});

test.for<[string, string | undefined]>([
  ['LLL', undefined],
  ['LLD', 'run --read-calls on'],
  ['DDL', 'run --read-calls off'],
  ['LLDL', undefined],
  ['LDD', undefined],
  ['L'.repeat(20) + 'D'.repeat(10), undefined],
])('history of %s, with Links or Direct, advises %s', ([days, advice]) => {
  const runs = days.split('').map((way, day) => record(way === 'L', { configuration: { readCalls: way === 'L' } }, 10, day));
  expect(trendsOf(runs, { refused: [] }).notes).toEqual(advice && [expect.stringContaining(advice)]);
});

test('the page has that advice too, and --metric leaves out that of other scenarios', () => {
  const runs = [record(true), record(false, { configuration: { readCalls: false } }, 10, 1)];
  expect(renderTrendsPage(trendsOf(runs, { refused: [] }))).toContain('--read-calls on');
  expect(trendsOf(runs, { refused: [], metric: 'other' }).notes).toBeUndefined();
});
