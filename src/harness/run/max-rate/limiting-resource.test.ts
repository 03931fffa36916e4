import { expect, test } from 'vitest';
import type { MachineLimit } from '../../observe/resources/machine-meter.ts';
import type { ScenarioResult } from '../../result/schema.ts';
import { findLimitingResource } from './limiting-resource.ts';
import { brokenThreshold, failedTry, soundResult } from './testing/try-results.ts';

const SCENARIO = { operationTimeoutMs: 10_000, warmupMs: 1_000, totalDurationMs: 5_000 };
const BUSY: MachineLimit = { kind: 'busy-machine', evidence: 'other programs' };
const SHARED: MachineLimit = { kind: 'generator', evidence: 'a full machine' };

function finding(kind: string): Partial<ScenarioResult> {
  const link = { to: 'log', member: 'api' } as const;
  const findings = [{ kind, service: 'api', headline: 'the cause', sentence: '', evidence: [], link }];
  return { diagnosis: { findings, notKnown: [], summary: '' } };
}

function member(cpu: number, cpuWait: number): Partial<ScenarioResult> {
  const figures = { cpu: [cpu], busiestThread: [cpu], cpuWait: [cpuWait] };
  return { memberResources: [{ member: 'api', service: 'api', source: 'proc', at: [3_000], figures }] };
}

function late(p99: number): Partial<ScenarioResult> {
  return { instrument: { ...soundResult().instrument, lag: { p99, max: p99 } } };
}

const REFUSED: Partial<ScenarioResult> = {
  totals: { ...soundResult().totals, ok: 0, fail: 500 },
  failures: [{ code: 'HTTP_500', count: 500 }] as ScenarioResult['failures'],
};

test.for<[string, Partial<ScenarioResult>, MachineLimit | undefined, string]>([
  ['no evidence', {}, undefined, 'unknown'],
  ['an exhausted pool', finding('exhausted-pool'), undefined, 'pool'],
  ['a finding that names no resource', finding('exception'), undefined, 'unknown'],
  ['a generator whose delay is most of the p99', { ...late(150), ...finding('lock') }, undefined, 'generator'],
  ['a generator whose delay is little of the p99', { ...late(20), ...finding('lock') }, undefined, 'lock'],
  [
    'a lag that broke the threshold',
    { thresholds: [brokenThreshold('response_time', 'max<5', { undecided: true })] },
    undefined,
    'generator',
  ],
  ['a busy machine and an unseen system', {}, BUSY, 'busy-machine'],
  [
    'a busy machine and a member that waits for a core',
    { ...member(0.3, 0.7), ...finding('saturated-cpu') },
    BUSY,
    'busy-machine',
  ],
  ['a busy machine and a member that needs no CPU', { ...member(0.03, 0.02), ...finding('exhausted-pool') }, BUSY, 'pool'],
  ['a busy machine and a member that has its core', { ...member(0.98, 0.01), ...finding('saturated-cpu') }, BUSY, 'cpu'],
  ['a busy machine and a server that refuses everything', REFUSED, BUSY, 'unknown'],
  ["a machine that the generator's share has filled", {}, SHARED, 'generator'],
])('the limit with %s', ([, more, machine, kind]) => {
  expect(findLimitingResource(failedTry(100, { p99: 200 }), soundResult(more), SCENARIO, machine).kind).toBe(kind);
});

test('too few users are a limit of the generator', () => {
  const tried = failedTry(100, { breach: { kind: 'dropped' } });
  expect(findLimitingResource(tried, soundResult(), SCENARIO, undefined).kind).toBe('generator');
});
