// Results and tries for the tests of the search's judgements.

import type { RateTry } from '../../../result/parts/max-rate.ts';
import type { ScenarioResult, ThresholdResult } from '../../../result/schema.ts';
import { scenarioOf } from '../../../load/users/testing/fake-server.ts';
import { external, type Scenario } from '../../../scenario/scenario.ts';
import type { ValidScenario } from '../../../scenario/valid-scenario.ts';
import { failedResult } from '../../scenario-result.ts';

export const GET = { kind: 'http', url: '/' } as const;
export const OPEN_LOAD = {
  executor: 'constant-arrival-rate',
  rate: 30,
  duration: '10s',
  preAllocatedVUs: 5,
  workload: GET,
} as const;

export function httpScenario(loads: Scenario['loads'] = { a: OPEN_LOAD }, more: Partial<Scenario> = {}): ValidScenario {
  return scenarioOf(loads, { system: external({ httpEndpoints: ['127.0.0.1:1'] }), ...more });
}

/** Returns a complete result in which nothing is wrong. */
export function soundResult(more: Partial<ScenarioResult> = {}): ScenarioResult {
  const { statusReason: _, ...empty } = failedResult(httpScenario(), 1, 0, '');
  const totals = { ...empty.totals, scheduled: 500, started: 500, ok: 500, okPerSecond: 100 };
  return { ...empty, status: 'complete', durationMs: 5_000, totals, ...more };
}

export function brokenThreshold(metric: string, threshold: string, more: Partial<ThresholdResult> = {}): ThresholdResult {
  return { metric, threshold, observed: 7, passed: false, aborted: false, ...more };
}

export function heldTry(rate: number, more: Partial<RateTry> = {}): RateTry {
  return { rate, achieved: rate, durationMs: 4_000, isConfirmation: false, p50: 20, errors: 0, dropped: 0, held: true, ...more };
}

export function failedTry(rate: number, more: Partial<RateTry> = {}): RateTry {
  return heldTry(rate, { held: false, breach: { kind: 'fell-behind' }, resource: { kind: 'unknown' }, ...more });
}

export const VIOLATED: Partial<ScenarioResult> = {
  checks: [{ checker: 'unique ids', verdict: 'violated', operations: 9, durationMs: 1, counts: {} }],
};
