import { expect, test } from 'vitest';
import { Random } from '../../../runtime/random.ts';
import type { MaxRate } from '../../result/parts/max-rate.ts';
import type { Run, ScenarioResult } from '../../result/schema.ts';
import { withRows } from '../../result/testing/sample-run.ts';
import { checked } from '../testing/documents.ts';
import { emptyRun, responseTimes, sample } from '../testing/recordings.ts';
import { compareRuns } from './compare.ts';

const [STEADY] = sample().scenarios as [ScenarioResult];

/** The response times grow with the rate, as those of a busier system do. */
function searched(rate: number, answer: Partial<MaxRate> = {}, more: Partial<ScenarioResult> = {}, url = '/'): Run {
  const load = { executor: 'ramping-arrival-rate', startRate: rate / 4, stages: [{ target: rate }], maxVUs: 10 * rate, url };
  const loads = [{ load: 'registers', share: 1 }];
  const maxRate: MaxRate = {
    outcome: 'found',
    rate,
    failedRate: 1.08 * rate,
    isAtLeast: false,
    resource: { kind: 'unknown' },
    loads,
    tries: [],
    ...answer,
  };
  const statistics = [responseTimes(new Random(1), 'write', rate / 10)];
  return emptyRun({
    scenarios: [withRows({ ...STEADY, configuration: { loads: { registers: load } }, statistics, maxRate, ...more })],
  });
}

const AT_LEAST = { isAtLeast: true };

test.for<[string, Run, Run, string]>([
  ['a higher rate', searched(100), searched(800), 'faster'],
  ['a lower rate', searched(800), searched(100), 'slower'],
  ['nearly the same rate', searched(400), searched(410), 'same'],
  ['a higher lower bound', searched(100), searched(800, AT_LEAST, { lateness: ['the generator was late'] }), 'faster'],
  ['a low lower bound', searched(800), searched(100, AT_LEAST), 'undecided'],
  ['a higher rate than a lower bound', searched(100, AT_LEAST), searched(800), 'undecided'],
  ['no rate', searched(100), searched(1, { outcome: 'none-held', rate: undefined }), 'undecided'],
  ['a higher rate on another URL', searched(100), searched(800, {}, {}, '/health'), 'undecided'],
  ['a higher rate without the thresholds', searched(100), searched(800, {}, { thresholds: [] }), 'undecided'],
])('two searches are compared by their rates alone: HEAD has %s', ([, base, head, verdict]) => {
  expect(checked(compareRuns(base, head)).measurements).toMatchObject([{ figure: 'highest rate', better: 'higher', verdict }]);
});

test('the times of a search are not compared with those of a fixed load', () => {
  const fixed = searched(100, {}, { maxRate: undefined });
  const reasons = compareRuns(fixed, searched(800)).measurements.map(({ reason }) => reason);
  expect(new Set(reasons)).toEqual(new Set(['only HEAD ran with --find-max-rate. Record both with it, or both without']));
});
