import { expect, test } from 'vitest';
import { toSurveyScenario, toTimedScenario } from './passes.ts';
import { validateScenario, withOverrides } from './validate.ts';

const workload = { kind: 'http', url: '/' };
const users = { executor: 'constant-vus', vus: 20, duration: '1m', workload };
const system = { kind: 'processes', services: { api: { command: ['api'] } } };
const scenarioOf = (loads: object, more = {}) =>
  validateScenario({ name: 'a', description: 'A.', system, passes: 'both', loads, ...more }, 'a');
const thresholds = { calls: ['max<5'], response_time: ['p(99)<100'] };
const metricsOf = (scenario) => scenario.thresholds.map(({ metric }) => metric);

test('the survey has a short load of the same size, without faults, warm-up or limits on times', () => {
  const faults = [{ kind: 'crash', target: 'api', at: '30s', duration: '1s' }];
  const survey = toSurveyScenario(scenarioOf({ users }, { faults, thresholds }));
  expect(survey).toMatchObject({
    loads: { users: { vus: 20, durationMs: 4_000 } },
    totalDurationMs: 4_000,
    warmupMs: 0,
    faults: [],
  });
  expect(metricsOf(survey)).toEqual(['calls']);
});

test('a ramp reaches its peak in the survey, and a short load is not made longer', () => {
  const stages = [10, 100].map((target) => ({ target, duration: '1m' }));
  const { loads } = toSurveyScenario(
    scenarioOf({ ramp: { executor: 'ramping-vus', stages, workload }, brief: { ...users, duration: '1s' } }),
  );
  expect(loads).toMatchObject({
    ramp: { stages: [10, 100].map((target) => ({ target, durationMs: 2_000 })) },
    brief: { durationMs: 1_000 },
  });
});

test('loads that follow each other still do, and those that overlap begin together', () => {
  const scenario = scenarioOf({ read: { ...users, startTime: '1m' }, seed: users, beside: { ...users, startTime: '70s' } });
  const { loads, totalDurationMs } = toSurveyScenario(scenario);
  expect(Object.entries(loads).map(([name, { startTimeMs }]) => [name, startTimeMs])).toEqual([
    ['read', 4_000],
    ['seed', 0],
    ['beside', 4_000],
  ]);
  expect(totalDurationMs).toBe(8_000);
});

test('the timed pass reads no calls, and judges them only after a survey', () => {
  const scenario = scenarioOf({ users }, { thresholds, countCalls: true });
  expect(toTimedScenario(scenario)).toMatchObject({ readCalls: false, countCalls: undefined, loads: scenario.loads });
  expect(metricsOf(toTimedScenario(scenario))).toEqual(['calls', 'response_time']);
  expect(metricsOf(toTimedScenario(withOverrides(scenario, { passes: 'timed' })))).toEqual(['response_time']);
});

test.for([
  [{}, 'both'],
  [{ readCalls: false }, 'timed'],
  [{ links: false }, 'timed'],
  [{ readCalls: false, passes: 'both' }, 'both'],
  [{ passes: 'combined' }, 'combined'],
] as const)('the flags %j give the passes %s', ([overrides, passes]) => {
  expect(withOverrides(scenarioOf({ users }), overrides).passes).toBe(passes);
});

test('a wrong name, and a survey of nothing but checked loads, are refused', () => {
  expect(() => scenarioOf({ users }, { passes: 'timd' })).toThrow(/passes.*'timed'/);
  const checked = { loads: { keys: { ...users, workload: { kind: 'registers' } } }, system: { kind: 'reference' } };
  expect(() => scenarioOf({}, checked)).toThrow('the survey skips loads that check consistency');
});

test("a threshold that names a load's only request is told the load's name", () => {
  expect(() => scenarioOf({ home: users }, { thresholds: { 'calls{operation:GET /}': ['max<5'] } })).toThrow(
    'select it with {load:home}',
  );
});
