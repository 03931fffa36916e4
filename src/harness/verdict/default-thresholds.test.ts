import { expect, test } from 'vitest';
import { thresholdNote } from '../report/text/verdict/threshold-table.ts';
import { defaultThresholds } from './default-thresholds.ts';
import { AFTER, countedScenario, CRASH, RECOVERY, type Story, WARMUP } from './testing/counted-scenario.ts';

/** Returns results such as '✗ {load:a} rate<0.01 0.5', without the name operations_failed. */
function defaults(tries: Story['tries'], thresholds: Story['thresholds'] = {}, more: Partial<Story> = {}): string[] {
  return countedScenario({ tries, thresholds, ...more })
    .thresholds.filter(({ isDefault }) => isDefault)
    .map(({ passed, metric, threshold, observed }) =>
      [passed ? '✓' : '✗', metric.replace('operations_failed', ''), threshold, observed].filter((each) => each !== '').join(' '),
    );
}

test('a scenario that says nothing of failures may have fewer than one in a hundred', () => {
  expect(defaults([{ ok: 199, failed: 1 }], { response_time: 'p(95)<500' })).toEqual(['✓ rate<0.01 0.005']);
  expect(defaults([{ ok: 99, failed: 1 }])).toEqual(['✗ rate<0.01 0.01']);
});

test('a large load does not hide a small one', () => {
  expect(defaults([{ ok: 990 }, { load: 'b', ok: 9, failed: 1 }])).toEqual(['✓ rate<0.01 0.001', '✗ {load:b} rate<0.01 0.1']);
});

test.each([
  ['operations_failed', 'rate<0.5'],
  ['operations_failed', 'count<100'],
  ['errors', 'rate<=1'],
  ['http_req_failed', 'rate<5%'],
  ['operations_failed{phase:baseline}', 'rate<0.5'],
])('whatever %s %s allows, each load needs a success', (metric, threshold) => {
  const tries = [
    { ok: 10, failed: 5 },
    { load: 'b', failed: 3 },
  ];
  expect(defaults(tries, { [metric]: threshold })).toEqual(['✗ {load:b} rate<1 1']);
});

test('a success in the warm-up excuses only a load that ended there', () => {
  const allowed = { operations_failed: 'rate<0.9' };
  expect(defaults([{ in: WARMUP, ok: 5 }, { failed: 5 }], allowed)).toEqual(['✗ {load:a} rate<1 1']);
  expect(defaults([{ in: WARMUP, ok: 5 }], allowed)).toEqual([]);
  const { subjects = [], thresholds } = countedScenario({ tries: [{ in: WARMUP, ok: 5 }], thresholds: allowed });
  const withDrops = (phase: 'warmup' | 'baseline') =>
    defaultThresholds({
      loads: [{ load: 'a', droppedIn: [phase] }],
      subjects,
      thresholds,
      saturatedLoad: undefined,
      isWhole: true,
    });
  expect(withDrops('warmup')).toEqual([]);
  expect(withDrops('baseline')).toEqual([
    { metric: 'operations_failed{load:a}', threshold: 'rate<1', passed: false, aborted: false, isDefault: true },
  ]);
});

test('a load that never began has failed only if the run was not stopped', () => {
  expect(defaults([{ ok: 5 }], {}, { idleLoads: ['b'] })).toEqual(['✓ rate<0.01 0', '✗ {load:b} rate<1 ']);
  expect(defaults([{ ok: 5 }], {}, { idleLoads: ['b'], status: 'aborted' })).toEqual(['✓ rate<0.01 0']);
});

test('a threshold on one load leaves the others their default', () => {
  const tries = [
    { ok: 6, failed: 4 },
    { load: 'b', ok: 9, failed: 1 },
  ];
  expect(defaults(tries, { 'operations_failed{load:a}': 'rate<0.5' })).toEqual(['✗ {load:b} rate<0.01 0.1']);
});

test('a threshold on one operation, code or outcome takes only these failures from the default', () => {
  const tries = [
    { name: 'list', ok: 40, failed: 10, code: 'HTTP_429' },
    { name: 'buy', ok: 40, failed: 10, outcome: 'info' as const },
  ];
  expect(defaults(tries, { 'operations_failed{operation:list}': 'rate<0.5' })).toEqual(['✗ rate<0.01 0.2']);
  expect(defaults(tries, { 'errors{code:teapot}': 'count==0' })).toEqual(['✗ rate<0.01 0.2']);
  expect(defaults(tries, { 'errors{code:4xx}': 'rate<0.5' })).toEqual([`✗ rate<0.01 ${10 / 90}`]);
  expect(defaults(tries, { 'errors{outcome:info}': 'rate<0.5' })).toEqual([`✗ rate<0.01 ${10 / 90}`]);
  const both = { 'errors{code:429}': 'rate<0.5', 'errors{operation:buy}': 'rate<0.5' };
  expect(countedScenario({ tries, thresholds: both }).thresholds.at(-1)).toMatchObject({
    passed: true,
    observed: 0,
    note: 'excluding requests that have their own threshold',
  });
  expect(countedScenario({ tries }).thresholds.at(-1)).not.toHaveProperty('note');
});

const withFault = [
  { in: WARMUP, ok: 10 },
  { ok: 10 },
  { in: CRASH, failed: 10 },
  { in: RECOVERY, ok: 5, failed: 5 },
  { in: AFTER, ok: 10 },
];

test('a scenario that chooses the phases in which it must work may fail during faults', () => {
  const faults = [CRASH];
  expect(defaults(withFault, { 'operations_failed{phase:after}': 'rate<0.1' }, { faults })).toEqual([
    '✓ {load:a,phase:baseline} rate<0.01 0',
  ]);
  expect(defaults(withFault, { 'operations_failed{phase:baseline}': 'rate==0' }, { faults })).toEqual([]);
});

test('a threshold on the warm-up or on one code does not excuse failures during faults', () => {
  expect(defaults(withFault, { 'operations_failed{phase:warmup}': 'rate<=1' }, { faults: [CRASH] })).toEqual([
    '✓ {load:a,phase:baseline} rate<0.01 0',
    '✗ {load:a,phase:fault} rate<0.01 1',
    '✗ {load:a,phase:recovery} rate<0.01 0.5',
  ]);
  expect(defaults(withFault, { 'errors{code:429,phase:baseline}': 'count==0' }, { faults: [CRASH] })).toEqual([
    '✗ rate<0.01 0.3',
  ]);
});

test('a warm-up that no threshold judges may fail as often as the baseline', () => {
  const tries = [{ in: WARMUP, ok: 6, failed: 4 }, { ok: 10 }];
  const withBaseline = (threshold: string) => defaults(tries, { 'operations_failed{phase:baseline}': threshold });
  expect(withBaseline('rate<0.3')).toEqual(['✗ {load:a,phase:warmup} rate<0.3 0.4']);
  expect(withBaseline('rate<0.5')).toEqual([]);
  expect(withBaseline('count<3')).toEqual(['✗ {load:a,phase:warmup} count<3 4']);
  expect(withBaseline('count==0')).toEqual(['✗ {load:a,phase:warmup} rate<0.01 0.4']);
  expect(defaults(tries, { 'operations_failed{phase:warmup}': 'rate<=1' })).toEqual(['✓ {load:a,phase:baseline} rate<0.01 0']);
});

test("a limit on a flow's requests does not judge what else it throws", () => {
  expect(defaults([{ kind: 'iteration', ok: 9, failed: 1 }], { http_req_failed: 'rate<5%' })).toEqual(['✗ rate<0.01 0.1']);
});

test('the load of a saturation needs only one success, and other loads keep their default', () => {
  const tries = [
    { ok: 5, failed: 5 },
    { load: 'b', ok: 5 },
  ];
  expect(defaults(tries, {}, { saturatedLoad: 'a' })).toEqual(['✓ {load:b} rate<0.01 0']);
});

const checks = [
  { kind: 'iteration', ok: 20 },
  { kind: 'check', name: 'has items', ok: 20 },
  { kind: 'check', name: 'paid', ok: 10, failed: 10 },
] as const;

test.each([
  [{}, '✗ checks rate>0.99 0.75'],
  [{ 'checks{name:has items}': 'rate>0.99' }, '✗ checks rate>0.99 0.5'],
  [{ 'checks{name:paid}': 'rate>0.4' }, '✓ checks rate>0.99 1'],
  [{ 'checks{load:b}': 'rate>0.4' }, '✗ checks rate>0.99 0.75'],
  [{ checks: 'count>10' }, '✗ checks rate>0.99 0.75'],
  [{ operations_failed: 'rate<=1' }, '✗ checks rate>0.99 0.75'],
  [{ checks: 'rate>0.5' }, undefined],
])('with the thresholds %j, the default for checks is %s', (thresholds, expected) => {
  expect(defaults(checks, thresholds).find((each) => each.includes('checks'))).toBe(expected);
});

test.each([
  ['checks', checks],
  ['operations_failed', [{ ok: 1, failed: 1 }]],
])('the hint of the default on %s names that metric', (metric, tries) => {
  const failed = countedScenario({ tries }).thresholds.filter(({ passed }) => !passed);
  expect(failed.map(thresholdNote)).toEqual([`this is a default threshold: set your own on ${metric} to allow more`]);
});

test('a threshold on checks leaves the default for failures', () => {
  expect(defaults([{ kind: 'iteration', ok: 5, failed: 5 }], { checks: 'rate>=0' })).toEqual(['✗ rate<0.01 0.5']);
});
