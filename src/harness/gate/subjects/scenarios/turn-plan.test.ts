import { expect, test } from 'vitest';
import type { ScenarioResult } from '../../../result/schema.ts';
import type { ValidScenario } from '../../../scenario/valid-scenario.ts';
import { validateScenario } from '../../../scenario/validate.ts';
import {
  findRestartReason,
  fitsSlices,
  isLeftToComparison,
  shortened,
  toCountable,
  turnLengthMs,
  withConstantLoads,
} from './turn-plan.ts';

const workload = { kind: 'http', url: '/' };
const web = { executor: 'constant-arrival-rate', rate: 40, duration: '30s', preAllocatedVUs: 9, workload };
const systemWith = (more = {}) => ({ kind: 'processes', services: { api: { command: ['api'], ...more } } });
const scenarioWith = (more = {}) =>
  validateScenario({ name: 'shop', description: 'A shop', system: systemWith(), loads: { web }, ...more }, 'test');

test.for([
  [{}, undefined],
  [{ loads: { web: { executor: 'constant-vus', vus: 2, duration: '30s', workload } } }, undefined],
  [{ thresholds: { request_time: ['p(95)<9'], requests_failed: ['rate<0.1'], requests: ['rate>9'] } }, undefined],
  [{ thresholds: { requests: ['count>900'] } }, 'the threshold requests count>900 is about a whole run'],
  [{ faults: [{ kind: 'crash', target: 'api', at: '9s', duration: '1s' }] }, 'it has faults'],
  [{ system: systemWith({ port: 8080 }) }, 'its system has a fixed port'],
  [{ system: systemWith({ ports: { peer: 8080 } }) }, 'its system has a fixed port'],
  [{ loads: { web, late: { ...web, startTime: '5s', duration: '25s' } } }, 'the load late is not constant from start to end'],
  [
    { loads: { web: { executor: 'shared-iterations', vus: 2, iterations: 9, workload } } },
    'the load web is not constant from start to end',
  ],
] as const)('%j restarts because: %s', ([more, reason]) => {
  const scenario = scenarioWith(more);
  expect(findRestartReason(scenario, [scenarioWith(), scenario])).toBe(reason);
});

test('a scenario with verify restarts, because turns would skip it', () => {
  const scenario = { ...scenarioWith(), hooks: { verify: true } } as ValidScenario;
  expect(findRestartReason(scenario, [scenario])).toBe('it verifies business rules');
});

test('a turn has time for 100 arrivals, and keeps the limits on times and shares', () => {
  const scenario = scenarioWith({ thresholds: { request_time: ['p(95)<9'], requests_failed: ['rate<0.1'] } });
  expect(turnLengthMs(scenario)).toBe(2_500);
  const flows = { ...scenarioWith({ loads: { web: { ...web, rate: 10 } } }).loads['web'], workload: { kind: 'function' } };
  expect(turnLengthMs({ ...scenario, loads: { flows } } as unknown as ValidScenario)).toBe(2_500);
  expect(shortened(scenario, 2_500)).toMatchObject({
    warmupMs: 0,
    totalDurationMs: 2_500,
    loads: { web: { durationMs: 2_500, gracefulStopMs: (scenario.loads['web']?.gracefulStopMs ?? 0) + 27_500 } },
    thresholds: [{ metric: 'request_time' }, { metric: 'requests_failed' }],
  });
});

test('of the thresholds of a k6 script, a turn keeps those on shares, and one on a count needs restarts', () => {
  const withScript = (...types: string[]) => {
    const expression = { aggregation: { kind: 'count' } };
    const thresholds = types.map((type) => ({ metric: type, series: { type }, threshold: 'x<1', expression, abortOnFail: true }));
    return { ...scenarioWith(), script: { thresholds } } as unknown as ValidScenario;
  };
  const usual = withScript('trend', 'rate');
  expect(findRestartReason(usual, [usual])).toBeUndefined();
  expect(shortened(usual, 1_000).script?.thresholds).toMatchObject([{ metric: 'rate', abortOnFail: false }]);
  expect(findRestartReason(withScript('counter'), [usual])).toBe('the threshold counter x<1 is about a whole run');
});

test.for([
  ['quick arrivals', web, { p50: 20, okPerSecond: 40 }, true],
  ['slow responses', web, { p50: 300, okPerSecond: 40 }, false],
  ['rare arrivals', web, { p50: 20, okPerSecond: 5 }, false],
  ['a busy generator', web, { p50: 20, okPerSecond: 40, utilization: 0.9 }, false],
  ['one quick user', { executor: 'constant-vus', vus: 1, duration: '9s', workload }, { p50: 20, okPerSecond: 50 }, true],
  ['users who pause', { executor: 'constant-vus', vus: 50, duration: '9s', workload }, { p50: 20, okPerSecond: 50 }, false],
] as const)('slices for %s', ([, load, seen, fits]) => {
  const rows = [{ load: 'web', ...seen }];
  const result = { loads: rows, requests: rows, instrument: seen } as unknown as ScenarioResult;
  expect(fitsSlices(scenarioWith({ loads: { web: load } }), result)).toBe(fits);
});

test.for([
  [
    { executor: 'ramping-vus', startVUs: 0 },
    { executor: 'constant-vus', vus: 35 },
  ],
  [
    { executor: 'ramping-arrival-rate', preAllocatedVUs: 9 },
    { executor: 'constant-arrival-rate', rate: 35 },
  ],
])('turns hold %j at its mean', ([ramp, constant]) => {
  const stages = ['10s', '30s'].map((duration) => ({ duration, target: 40 }));
  const ramped = scenarioWith({ loads: { web, ramp: { ...ramp, stages, workload } } });
  expect(findRestartReason(ramped, [ramped])).toBeUndefined();
  expect(withConstantLoads(ramped)).toMatchObject({
    scenario: { loads: { ramp: constant } },
    notes: [expect.stringContaining('the load ramp at 35')],
  });
});

const valid = scenarioWith().loads.web;
const checked = { ...valid, workload: { kind: 'registers' } };
const script = { thresholds: [] };
const once = scenarioWith({ loads: { web: { executor: 'shared-iterations', vus: 2, iterations: 2, workload } } }).loads.web;
const UNEVEN = expect.stringContaining('is not constant from start to end');

test.for([
  [{ nemesis: {} }, 'it has faults'],
  [{ hooks: { teardown: true } }, 'it has a teardown'],
  [{ hooks: { teardown: true }, script }],
  [{ hooks: undefined }],
  [{ checks: { a: {} } }, 'it checks correctness'],
  [{ loads: { valid, checked } }, 'it checks correctness'],
  [{ system: { kind: 'reference' } }, 'its system (reference) may not run twice at once'],
  [
    { loads: { web: { ...valid, inputs: { data: { users: { order: 'once', per: 'iteration' } } } } } },
    'the load web uses up its rows of data',
  ],
  [{ loads: { once }, script }],
  [{ loads: { once } }, UNEVEN],
  [{ loads: { once, valid }, script }, UNEVEN],
  [{ loads: { once: { ...once, iterations: 3 } }, script }, UNEVEN],
  [scenarioWith({ thresholds: { requests_failed: ['count<9'] } }), 'the threshold requests_failed count<9 is about a whole run'],
])('a further reason to restart (%#)', ([more, reason]) => {
  const scenario = { ...scenarioWith(), ...more };
  expect(findRestartReason(scenario, [scenario])).toEqual(reason);
});

test('single requests leave out faults and checked loads, and need a system from the commit', () => {
  const scenario = scenarioWith();
  expect(
    [
      { loads: { web: valid, checked }, faults: [{}], nemesis: {} },
      { loads: { checked } },
      { system: scenarioWith({ system: undefined, loads: { web: { ...web, workload: checked.workload } } }).system },
    ].map((more) => toCountable({ ...scenario, ...more })),
  ).toEqual([scenario, undefined, undefined]);
});

test.for([
  [{ series: { type: 'counter' } }, true],
  [{ series: { type: 'gauge' } }, false],
  [{ series: { type: 'rate' } }, false],
  [{ selector: { name: 'operations', tags: { outcome: 'ok' } } }, true],
  [{ selector: { name: 'operations', tags: { outcome: 'fail' } } }, false],
  [{ selector: { name: 'requests_failed', tags: {} } }, false],
])('a rate of %j is left to the comparison: %s', ([threshold, expected]) =>
  expect(isLeftToComparison({ ...threshold, expression: { aggregation: { kind: 'rate' } } })).toBe(expected),
);

test('a turn takes 1.6 to 5 seconds, and no threshold aborts it', () => {
  expect([1, 900].map((rate) => turnLengthMs({ loads: { web: { ...valid, rate } } }))).toEqual([5_000, 1_600]);
  expect(
    shortened(scenarioWith({ thresholds: { requests: ['rate>9'], requests_failed: ['rate<0.1'] } }), 1).thresholds,
  ).toMatchObject([{ metric: 'requests_failed', abortOnFail: false }]);
});

test.for([
  [60, 50, true],
  [61, 50, false],
  [60, 49, false],
  [undefined, 50, false],
])('slices for arrivals of %s ms beside three users with %i operations a second', ([p50, okPerSecond, fits]) => {
  const scenario = scenarioWith({ loads: { web, users: { executor: 'constant-vus', vus: 3, duration: '30s', workload } } });
  const requests = [
    { load: 'users', p50: 99 },
    { load: 'web', name: 'GET /slow', p50: 99 },
    { load: 'web', p50 },
  ];
  expect(
    fitsSlices(scenario, {
      instrument: { utilization: 0.8 },
      requests,
      loads: [
        { load: 'web', okPerSecond: 1 },
        { load: 'users', okPerSecond },
      ],
    }),
  ).toBe(fits);
});
