import { expect, test } from 'vitest';
import { SQLITE } from '../links/call-report.ts';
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

const crash = { kind: 'crash', target: 'api' };
const crashes = { faults: [{ ...crash, at: '30s', duration: '1s' }] };
const effect = {
  id: 'a',
  from: 'worker',
  to: 'db',
  name: 'INSERT INTO receipts VALUES (?)',
  unit: 'rows',
  causes: [{ id: 'b', load: 'users', name: 'POST /orders', times: 1 }],
  delayMs: 10,
  maxBytes: 100,
  isCumulative: true,
};
const ledgerWith = (more = {}) => ({ entries: [{ effect, missing: 0, twice: 0, surplus: 0, isActive: false, ...more }] });

test.for([
  ['faults and background work', true, crashes, ledgerWith()],
  ['a nemesis and background work', true, { nemesis: { mix: [crash], every: '10s', lasts: '1s' } }, ledgerWith()],
  ['faults and a backlog', true, crashes, ledgerWith({ missing: 5, isActive: true })],
  ['faults and listed effects', true, { ...crashes, backgroundWork: { effects: [effect] } }, undefined],
  ['a threshold on drain_time', true, { thresholds: { drain_time: ['max<5s'] } }, undefined],
  ['no faults', false, {}, ledgerWith()],
  ['listed effects, but no faults', false, { backgroundWork: { effects: [effect] } }, undefined],
  ['no background work', false, crashes, undefined],
  ['debounced work', false, crashes, ledgerWith({ missing: 5 })],
  ['work of an assumed ratio', false, crashes, ledgerWith({ effect: { ...effect, isAssumed: true } })],
  ['work in SQLite', false, crashes, ledgerWith({ effect: { ...effect, to: SQLITE } })],
  ['calls turned off', false, { ...crashes, readCalls: false }, ledgerWith()],
  ['no time to drain', false, { ...crashes, backgroundWork: { drainTimeout: '0s' } }, ledgerWith()],
  ['an empty list of effects', false, { ...crashes, backgroundWork: { effects: [] } }, ledgerWith()],
] as const)('with %s, whether the timed pass reads calls is %s', ([, readsCalls, options, ofSurvey]) => {
  expect(toTimedScenario(scenarioOf({ users }, options), ofSurvey).readCalls).toBe(readsCalls);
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

const image = { image: 'shop', port: 80 };
const shop = { kind: 'containers', services: { api: image, queue: image, worker: image } };
const partition = { kind: 'partition', between: ['api', 'queue'], at: '30s', duration: '1s' };
const toApi = { users: { ...users, workload: { ...workload, service: 'api' } } };

test.for([
  ['three containers', 'both', {}],
  ['two containers', undefined, { system: { ...shop, services: { api: image, queue: image } } }],
  ['links', undefined, { system: { ...shop, network: 'links' } }],
  ['a crash instead', undefined, crashes],
  ['a verify function', undefined, { verify() {} }],
  ['calls turned off', undefined, { readCalls: false }],
  ['its own choice', 'combined', { passes: 'combined' }],
] as const)('a scenario with a partition and %s gets the passes %s', ([, passes, more]) => {
  expect(scenarioOf(toApi, { system: shop, passes: undefined, faults: [partition], ...more }).passes).toBe(passes);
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
