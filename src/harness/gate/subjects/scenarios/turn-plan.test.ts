import { expect, test } from 'vitest';
import type { ScenarioResult } from '../../../result/schema.ts';
import type { ValidScenario } from '../../../scenario/valid-scenario.ts';
import { validateScenario } from '../../../scenario/validate.ts';
import { findRestartReason, fitsSlices, shortened, turnLengthMs, withConstantLoads } from './turn-plan.ts';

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
