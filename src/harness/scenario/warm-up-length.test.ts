import { expect, test } from 'vitest';
import { arrivals } from '../load/users/testing/fake-server.ts';
import type { Scenario } from './scenario.ts';
import { validateScenario, withOverrides } from './validate.ts';

const smoke = { executor: 'shared-iterations', vus: 2, iterations: 50, workload: { kind: 'registers' } } as const;
const scenarioOf = (loads: Scenario['loads'], more: Partial<Scenario> = {}) =>
  validateScenario({ name: 'x', description: 'x', loads, ...more }, 'x');

test.each<[string, Scenario['loads'], number]>([
  ['a long load', { a: arrivals(10, '20s') }, 2_000],
  ['a number of iterations', { smoke }, 0],
  ['iterations beside a long load', { a: arrivals(10, '20s'), smoke }, 0],
  ['iterations that start late', { a: arrivals(10, '20s'), smoke: { ...smoke, startTime: '1500ms' } }, 1_500],
  ['a short load beside a long one', { a: arrivals(10, '20s'), b: arrivals(10, '1s') }, 500],
])('the default warm-up leaves something of %s to measure', (_, loads, warmupMs) =>
  expect(scenarioOf(loads).warmupMs).toBe(warmupMs),
);

test('a launched system still warms up before a smoke test, unless the user wants it cold', () => {
  expect(scenarioOf({ smoke })).toHaveProperty('skipsWarmupPhase', true);
  expect(scenarioOf({ smoke }, { warmup: 0 })).not.toHaveProperty('skipsWarmupPhase');
  expect(withOverrides(scenarioOf({ smoke }), { warmupMs: 0 })).not.toHaveProperty('skipsWarmupPhase');
});

test.each([
  ['errors{phase:warmup}', 'the scenario has no warm-up'],
  ['errors{phase:fault}', 'the scenario has no faults'],
  ['operations{phase:after}', 'the scenario has no faults'],
  ['errors{outcome:ok}', 'can never match'],
  ['operations_failed{status:500}', "'errors{code:500}' counts errors by their status"],
])('%s is refused', (metric, why) =>
  expect(() => scenarioOf({ smoke }, { thresholds: { [metric]: ['count==0'] } })).toThrow(why),
);
