import { expect, test } from 'vitest';
import { compareRuns } from '../../../compare/recorded/compare.ts';
import { sampleRun } from '../../../result/testing/sample-run.ts';
import { plainText } from '../layout/phrase.ts';
import { trendsOf } from '../../../compare/trends/trends.ts';
import { trendsSchema } from '../../../result/documents/trends.ts';
import { findLargest } from './change.ts';
import { trendChanges } from './trend-changes.ts';
import { openingOf } from './comparison-format.ts';
import { describeLead } from './comparison-side-by-side.ts';
import { asJson, checked } from '../../../compare/testing/documents.ts';

const sample = sampleRun();
const crash = sample.scenarios.find(({ faults }) => faults.length > 0);

function record({ entries = 2.7, electionMs = 600, cpuWait = 0.1, ...more } = {}) {
  const scenario = {
    ...crash,
    machineFit: { size: 'full', rateShare: 1 },
    nodeFigures: [{ name: 'entries per append', unit: 'count', better: 'higher', value: entries }],
    memberResources: [{ member: 'n1', service: 'node', at: [1_000], figures: { cpuWait: [cpuWait] } }],
    faults: [{ ...crash.faults[0], electionMs }],
  };
  return { ...sample, scenarios: [{ ...scenario, ...more }] };
}
const compare = (head: object) => checked(compareRuns(record(), record(head)));

test('lost batching leads the comparison, and is only reported', () => {
  const comparison = compare({ entries: 1, electionMs: 1_400 });
  expect(plainText(describeLead([comparison]))).toContain('entries per append: 2.70 → 1.00');
  expect(openingOf([comparison])).toMatchObject({ symbol: '!', exitCode: 0 });
});

test('a larger change leads, whatever its unit', () => {
  expect(plainText(describeLead([compare({ entries: 1, electionMs: 6_000 })]))).toContain('new leader after crash 1');
});

test('a slower election is named although the response times cannot be compared', () => {
  const comparison = compare({ electionMs: 1_400, invalid: ['arrivals were dropped'] });
  expect(plainText(describeLead([comparison]))).toContain('new leader after crash 1: 600ms → 1.4s');
});

test.each([
  [{ entries: 2.2, electionMs: 250 }, ['no clear change', 'no clear change']],
  [{ entries: 5, electionMs: 1_150 }, ['better', 'no clear change']],
])('%j is not worse', (head, verdicts) => {
  expect(asJson(compare(head)).cluster?.map(({ verdict }) => verdict)).toEqual(verdicts);
});

test('a busier machine is named as a possible cause', () => {
  expect(openingOf([compare({ electionMs: 1_400, cpuWait: 0.6 })]).words).toContain('perhaps because of the machine');
});

test('runs at different rates are not compared', () => {
  const configuration = { ...crash.configuration, loads: { registers: { rate: 80 } } };
  const { cluster, measurements } = asJson(
    compare({ entries: 1, configuration, machineFit: { size: 'reduced', rateShare: 0.4 } }),
  );
  expect(cluster).toBeUndefined();
  expect(measurements.find(({ kind }) => kind === 'scenario')).toMatchObject({
    verdict: 'incomparable',
    reason: expect.stringContaining('the same --load-size'),
  });
});

function costsOf({ diskBytes = 12_000, hits = 1, gapMs = 50 } = {}) {
  const one = (value) => ({ value, samples: [value] });
  const write = { kind: 'operation', name: 'each write', operations: 50, figures: { diskBytes: one(diskBytes) } };
  const fault = { kind: 'fault', name: 'crash of follower', figures: { longestGapMs: one(gapMs) } };
  return { isCluster: true, accounts: [{ ...write, counters: { cache_hits_total: one(hits) } }, fault], notSeen: [] };
}
const compareCosts = (head, more = {}) => {
  const [before, after] = [{}, head].map((each) => record({ costs: costsOf(each), entries: each.entries, ...more }));
  return checked(compareRuns(before, after));
};

test('the largest cost that moved leads, for any cluster', () => {
  const comparison = compareCosts({ diskBytes: 24_000, gapMs: 1_200 }, { nodeFigures: undefined });
  expect(plainText(describeLead([comparison]))).toContain('crash of follower` longest gap: 50.0ms → 1.20s');
  expect(openingOf([comparison]).words).toContain('2 figures of the cluster got worse');
});

test('the batch size of invalid runs does not lead, however far it moved', () => {
  const comparison = compareCosts({ diskBytes: 24_000, entries: 0.1 }, { invalid: ['arrivals were dropped'] });
  expect(plainText(describeLead([comparison]))).toContain('each write` bytes to disk');
});

test("more of a member's own counter is shown, and is not called worse", () => {
  const comparison = compareCosts({ hits: 5 });
  expect(asJson(comparison).cluster).toContainEqual(
    expect.objectContaining({ name: 'cache_hits_total', isOwnCounter: true, head: 5 }),
  );
  expect(openingOf([comparison]).words).not.toContain('worse');
});

test('history leads with a cost that rose, and lets a small rise pass', () => {
  const changesOf = (last) => {
    const runs = [12_000, 12_500, 11_800, last].map((diskBytes, at) => ({
      ...record({ costs: costsOf({ diskBytes }) }),
      id: `run-${at}`,
      startedAt: `2026-01-0${at + 1}T00:00:00.000Z`,
    }));
    return trendChanges(trendsSchema.parse(trendsOf(runs, { refused: [] })));
  };
  expect(findLargest(changesOf(24_000))).toMatchObject({
    name: expect.stringContaining('each write: bytes to disk'),
    word: 'higher cost',
  });
  expect(changesOf(14_000)).toEqual([]);
});
