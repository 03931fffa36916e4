import { expect, test } from 'vitest';
import { scenarioOf } from '../../load/users/testing/fake-server.ts';
import { steps } from '../../scenario/scenario.ts';
import { GET, httpScenario, OPEN_LOAD } from './testing/try-results.ts';
import { chooseFirstRate, prepareSearch, toTryScenario } from './try-scenario.ts';

const SIZE = { rate: 400, rampMs: 1_000, warmupMs: 2_000, measuredMs: 4_000 };
const USERS = { executor: 'constant-vus', vus: 6, duration: '1m', workload: GET } as const;
const COUNTED = { executor: 'shared-iterations', vus: 1, iterations: 5, workload: GET } as const;

function atRate(target: number) {
  const stages = [
    { target, durationMs: 1_000 },
    { target, durationMs: 5_000 },
  ];
  return { executor: 'ramping-arrival-rate', stages, durationMs: 6_000 };
}

test('loads with a rate keep their proportions, and a load of users runs beside them', () => {
  const scenario = httpScenario({ a: OPEN_LOAD, b: { ...OPEN_LOAD, rate: 600, timeUnit: '1m', arrivals: 'poisson' }, c: USERS });
  expect(chooseFirstRate(scenario)).toBe(40);
  expect(toTryScenario(scenario, SIZE)).toMatchObject({
    warmupMs: 2_000,
    totalDurationMs: 6_000,
    loads: {
      a: { ...atRate(300), maxVUs: 3_000, arrivals: 'even' },
      b: { ...atRate(100), timeUnitMs: 1_000, arrivals: 'poisson' },
      c: { executor: 'constant-vus', vus: 6, durationMs: 6_000 },
    },
  });
});

test('if no load has a rate, the users decide the shares', () => {
  const scenario = httpScenario({ a: USERS, b: { ...USERS, vus: 2 } });
  expect(chooseFirstRate(scenario)).toBe(10);
  expect(toTryScenario(scenario, SIZE).loads).toMatchObject({ a: atRate(300), b: atRate(100) });
});

test('a single load with a number of iterations gets a rate', () => {
  expect(toTryScenario(prepareSearch(httpScenario({ a: COUNTED })), SIZE).loads).toMatchObject({ a: atRate(400) });
});

test("the limit of `saturation` becomes a threshold, and the search does not begin at the ramp's peak", () => {
  const stages = steps({ from: 100, to: 900, by: 400, duration: '1s' });
  const a = { executor: 'ramping-arrival-rate', startRate: 100, stages, preAllocatedVUs: 5, workload: GET } as const;
  const scenario = httpScenario({ a }, { saturation: { p99: '250ms' }, thresholds: { knee: ['>=300'] } });
  expect(chooseFirstRate(scenario)).toBe(10);
  expect(toTryScenario(scenario, SIZE)).toMatchObject({
    saturation: undefined,
    thresholds: [{ metric: 'response_time{load:a}', threshold: 'p(99)<250' }],
  });
});

test('links do not read calls, unless the scenario asks for that', () => {
  expect(prepareSearch(httpScenario()).readCalls).toBe(false);
  expect(prepareSearch(httpScenario(undefined, { readCalls: true })).readCalls).toBe(true);
});

test('loads that do not run side by side are refused', () => {
  const message = 'the load first may end before the others. Choose loads with --load';
  expect(() => prepareSearch(httpScenario({ first: OPEN_LOAD, second: { ...OPEN_LOAD, startTime: '10s' } }))).toThrow(message);
  expect(() => prepareSearch(httpScenario({ first: COUNTED, a: OPEN_LOAD }))).toThrow(message);
});

test('faults are refused', () => {
  const loads = { a: { ...OPEN_LOAD, workload: { kind: 'set' } } } as const;
  const scenario = scenarioOf(loads, { faults: [{ kind: 'crash', target: 'leader', at: '2s', duration: '1s' }] });
  expect(() => prepareSearch(scenario)).toThrow('--find-max-rate cannot be used with faults');
});
