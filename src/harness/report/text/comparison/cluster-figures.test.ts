import { expect, test } from 'vitest';
import { compareRuns } from '../../../compare/recorded/compare.ts';
import { comparisonSchema } from '../../../result/documents/comparison.ts';
import { sampleRun } from '../../../result/testing/sample-run.ts';
import { plainText } from '../layout/phrase.ts';
import { openingOf } from './comparison-format.ts';
import { describeLead } from './comparison-side-by-side.ts';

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
const compare = (head: object) => comparisonSchema.parse(compareRuns(record(), record(head)));

test('lost batching leads the comparison, and is only reported', () => {
  const comparison = compare({ entries: 1, electionMs: 6_000 });
  expect(plainText(describeLead([comparison]))).toContain('entries per append: 2.70 → 1.00');
  expect(openingOf([comparison])).toMatchObject({ symbol: '!', exitCode: 0 });
});

test('a slower election is named although the response times cannot be compared', () => {
  const comparison = compare({ electionMs: 1_400, invalid: ['arrivals were dropped'] });
  expect(plainText(describeLead([comparison]))).toContain('new leader after crash 1: 600ms → 1.4s');
});

test.each([
  [{ entries: 2.2, electionMs: 250 }, ['no clear change', 'no clear change']],
  [{ entries: 5, electionMs: 1_150 }, ['better', 'no clear change']],
])('%j is not worse', (head, verdicts) => {
  expect(compare(head).cluster?.map(({ verdict }) => verdict)).toEqual(verdicts);
});

test('a busier machine is named as a possible cause', () => {
  expect(openingOf([compare({ electionMs: 1_400, cpuWait: 0.6 })]).words).toContain('perhaps because of the machine');
});

test('runs at different rates are not compared', () => {
  const configuration = { ...crash.configuration, loads: { registers: { rate: 80 } } };
  const { cluster, measurements } = compare({ entries: 1, configuration, machineFit: { size: 'reduced', rateShare: 0.4 } });
  expect(cluster).toBeUndefined();
  expect(measurements.find(({ kind }) => kind === 'scenario')).toMatchObject({
    verdict: 'incomparable',
    reason: expect.stringContaining('the same --load-size'),
  });
});
