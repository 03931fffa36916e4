import { join } from 'node:path';
import { expect, test } from 'vitest';
import { EXIT } from '../../../runtime/exit-code.ts';
import { PACKAGE_ROOT } from '../../../runtime/package-files.ts';
import { readRun } from '../../result/storage/files.ts';
import { readRunOfVariant } from './run-reading.ts';

const baseline = await readRun(join(PACKAGE_ROOT, 'results/baseline/run.json'));
const [steady] = baseline.scenarios;
const [total] = steady.requests;

function read(changes, code = EXIT.passed, chosen) {
  return readRunOfVariant(
    { ...baseline, scenarios: [{ ...steady, ...changes }], exit: { code, reasons: ['why'] } },
    'shop',
    chosen,
  );
}

test('a load with a rate is ranked by its mean response time, and one with users by its throughput', () => {
  expect(read({})).toMatchObject({ figure: { measure: 'mean', better: 'lower' }, sample: { value: total.responseTime.mean } });
  expect(read({ configuration: { loads: { users: { executor: 'constant-vus' } } } })).toMatchObject({
    figure: { measure: 'throughput', better: 'higher' },
    sample: { value: total.okPerSecond },
  });
});

test('arrivals that were never sent count as failures', () => {
  const { load } = read({ requests: [{ ...total, count: 60, failed: 10 }], totals: { ...steady.totals, dropped: 40 } });
  expect(load.failedShare).toBe(0.5);
});

test.each([{ invalid: ['the generator was late'] }, { lateness: ['late'] }, { status: 'aborted' }])(
  'a run with %j gives no sample',
  (changes) => {
    expect(read(changes).sample).toBeUndefined();
  },
);

test.each([
  [EXIT.violated, 'violation'],
  [EXIT.thresholds, 'thresholds'],
  [EXIT.invalid, 'undecided'],
  [EXIT.configuration, 'error'],
])('the exit code %d is the problem %s', (code, kind) => {
  expect(read({ failures: [] }, code).problem).toEqual({ kind, reason: 'why' });
});

test('a broken threshold comes with the most frequent error', () => {
  const failures = [{ code: 'deadline-exceeded' }, { code: 'HTTP_503' }];
  expect(read({ failures }, EXIT.thresholds).problem.reason).toBe('why; the most frequent error is deadline-exceeded');
});

test('a highest rate that the generator has limited has no upper bound', () => {
  const maxRate = { rate: 400, failedRate: 430, isAtLeast: false, resource: { kind: 'cpu' } };
  expect(read({ maxRate }, 0, 'highest rate').sample).toEqual({ value: 400, upperBound: 430 });
  expect(read({ maxRate: { ...maxRate, isAtLeast: true } }, 0, 'highest rate').sample.upperBound).toBe(Infinity);
});
