// Systems under test inside the test's process, and scenarios to load them with.

import { assert } from '../../../../runtime/assert.ts';
import type { Clock } from '../../../../runtime/clock.ts';
import { sleep } from '../../../../runtime/clock.ts';
import type { Load, Stage } from '../../../scenario/loads.ts';
import type { Scenario } from '../../../scenario/scenario.ts';
import { PhaseTracker } from '../../../scenario/phases.ts';
import { validateScenario } from '../../../scenario/validate.ts';
import type { ValidScenario } from '../../../scenario/valid-scenario.ts';
import type { Answer, PlannedOperation } from '../../../workloads/operation.ts';
import type { Invoke } from '../../../workloads/driver.ts';
import { Recorder } from '../../statistics/recorder.ts';

/** Answers after `delayMs`, but holds what comes in [frozenFromMs, frozenToMs) until then. */
export function fakeServer(clock: Clock, delayMs: number, frozenFromMs = 0, frozenToMs = 0): Invoke {
  return async () => {
    const nowMs = clock.now();
    const frozen = nowMs >= frozenFromMs && nowMs < frozenToMs;
    await sleep(clock, delayMs + (frozen ? frozenToMs - nowMs : 0));
    return { outcome: 'ok', value: null };
  };
}

export const deafServer: Invoke = () => new Promise<Answer>(() => {});

export function registerServer(clock: Clock, delayMs: () => number): Invoke {
  const registers = new Map<number | undefined, unknown>();
  const apply = (planned: PlannedOperation): Answer => {
    assert(planned.kind === 'call' && planned.workload === 'registers', `only registers are here, not ${planned.kind}`);
    const { operation, key, value } = planned;
    const held = registers.get(key);
    if (operation === 'read') return { outcome: 'ok', value: held ?? null };
    const [from, to] = operation === 'cas' ? (value as [unknown, unknown]) : [held, value];
    if (held !== from) return { outcome: 'fail', code: 'cas-mismatch' };
    registers.set(key, to);
    return { outcome: 'ok' };
  };
  return async (operation) => {
    await sleep(clock, delayMs());
    return apply(operation);
  };
}

export function arrivals(rate: number, duration: string, more: Partial<Load> = {}): Load {
  return {
    executor: 'constant-arrival-rate',
    workload: { kind: 'registers' },
    rate,
    duration,
    preAllocatedVUs: 1,
    maxVUs: 10_000,
    ...more,
  } as Load;
}

export function closedLoop(vus: number, duration: string, more: Partial<Load> = {}): Load {
  return { executor: 'constant-vus', workload: { kind: 'registers' }, vus, duration, ...more } as Load;
}

export function ramp(stages: readonly Stage[], more: Partial<Load> = {}): Load {
  return {
    executor: 'ramping-arrival-rate',
    workload: { kind: 'registers' },
    stages,
    preAllocatedVUs: 1,
    maxVUs: 10_000,
    ...more,
  } as Load;
}

export function rampingUsers(stages: readonly Stage[], more: Partial<Load> = {}): Load {
  return { executor: 'ramping-vus', workload: { kind: 'registers' }, stages, ...more } as Load;
}

export function shared(vus: number, iterations: number, more: Partial<Load> = {}): Load {
  return { executor: 'shared-iterations', workload: { kind: 'registers' }, vus, iterations, ...more } as Load;
}

export function scenarioOf(loads: Readonly<Record<string, Load>>, more: Partial<Scenario> = {}): ValidScenario {
  const scenario: Scenario = { name: 'test', description: 'A test.', warmup: 0, loads, ...more };
  return validateScenario(scenario, 'test');
}

export function recorderOf(scenario: ValidScenario): Recorder {
  const phases = new PhaseTracker(scenario);
  return new Recorder((ms) => phases.phaseAt(ms));
}

/** Fields of an operation for tests that do not check its kind. */
export interface Carried {
  readonly load: string;
  readonly operation: string;
  readonly key?: number;
  /** [expected, new] for a cas. */
  readonly value?: unknown;
}
