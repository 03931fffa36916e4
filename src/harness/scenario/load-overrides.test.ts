import { expect, test } from 'vitest';
import { loadScript } from '../k6/testing/run-script.ts';
import { type LoadOverrides, withChosenLoads } from './load-overrides.ts';
import { validateScenario, withOverrides } from './validate.ts';

const workload = { kind: 'http', url: 'http://127.0.0.1:1/' };
const scenarioOf = (loads: object, more = {}) =>
  validateScenario({ name: 'a', description: 'A.', system: { kind: 'external' }, loads, ...more }, 'a');
const resized = (load: object, overrides: LoadOverrides) =>
  withOverrides(scenarioOf({ a: { ...load, workload } }), overrides).loads['a'];

const users = { executor: 'constant-vus', vus: 20, duration: '1m' };
const counted = { executor: 'per-vu-iterations', vus: 1, iterations: 3 };
const arrivals = { executor: 'constant-arrival-rate', rate: 600, timeUnit: '1m', duration: '1m', preAllocatedVUs: 5 };
const stages = [10, 100, 0].map((target) => ({ target, duration: '10s' }));
const targets = (...all: number[]) => all.map((target) => ({ target }));

test.each([
  [users, { vus: 1, durationMs: 5_000 }, { executor: 'constant-vus', vus: 1, durationMs: 5_000 }],
  [users, { ratePerSecond: 5 }, { executor: 'constant-arrival-rate', rate: 5, maxVUs: 50, durationMs: 60_000 }],
  [users, { ratePerSecond: 5, vus: 7 }, { rate: 5, preAllocatedVUs: 7, maxVUs: 7 }],
  [counted, { vus: 50 }, { executor: 'per-vu-iterations', vus: 50, iterations: 3 }],
  [counted, { durationMs: 5_000 }, { executor: 'per-vu-iterations', iterations: 3, durationMs: 5_000 }],
  [counted, { vus: 50, durationMs: 5_000 }, { executor: 'constant-vus', vus: 50, durationMs: 5_000 }],
  [arrivals, { ratePerSecond: 100 }, { rate: 100, timeUnitMs: 1_000, maxVUs: 50 }],
  [arrivals, { ratePerSecond: 1 }, { rate: 1, maxVUs: 5 }],
  [{ executor: 'ramping-vus', stages }, { vus: 5 }, { startVUs: 1, stages: targets(1, 5, 0) }],
  [
    { executor: 'ramping-arrival-rate', stages, preAllocatedVUs: 5 },
    { ratePerSecond: 200 },
    { stages: targets(20, 200, 0), maxVUs: 10 },
  ],
])('%j with %j becomes %j', (load, overrides, expected) => {
  expect(resized(load, overrides)).toMatchObject(expected);
});

test('a rate for a number of iterations needs a duration', () => {
  expect(() => resized(counted, { ratePerSecond: 5 })).toThrow('a: loads.a has a number of iterations and no duration');
});

test('chosen loads start at once, without the thresholds of the others', () => {
  const scenario = scenarioOf(
    { read: { ...users, workload }, write: { ...users, startTime: '1m', workload: { ...workload, method: 'PUT' } } },
    {
      thresholds: Object.fromEntries(
        ['', '{load:read}', '{load:write}', '{operation:GET}'].map((tags) => [`response_time${tags}`, ['p(99)<9']]),
      ),
    },
  );
  const { loads, thresholds, totalDurationMs } = withOverrides(scenario, { loads: ['write'] });
  expect([Object.keys(loads), totalDurationMs]).toEqual([['write'], 60_000]);
  expect(thresholds.map(({ metric }) => metric)).toEqual(['response_time', 'response_time{load:write}']);
  expect(() => withOverrides(scenario, { loads: ['wrte'] })).toThrow(
    "--load names 'wrte', but there is no such load. The loads are read, write",
  );
});

test("a script's thresholds on a scenario that does not run are left out", async () => {
  const scenario = await loadScript(`import 'k6';
    const load = { executor: 'shared-iterations' };
    export const options = { scenarios: { buy: load, browse: load },
      thresholds: { 'iterations{scenario:buy}': ['count>0'], 'iterations{scenario:browse}': ['count>0'], iterations: ['count>0'] } };
    export default () => {};`);
  const { script } = withChosenLoads(scenario, ['buy']);
  expect(script.thresholds.map(({ metric }) => metric)).toEqual(['iterations{scenario:buy}', 'iterations']);
});
