import { expect, test } from 'vitest';
import type { Phase } from '../../result/schema.ts';
import { loadResults } from './figures/load-results.ts';
import { LoadTimes } from './load-times.ts';
import { Recorder } from './recorder.ts';
import { scenarioOf } from '../users/testing/fake-server.ts';

const PHASES = [
  { phase: 'warmup', startMs: 0, endMs: 1_000 },
  { phase: 'baseline', startMs: 1_000, endMs: 20_000 },
] as const;
const workload = { kind: 'registers', keys: 1 } as const;
const arrivals = (duration: string, startTime = '0s') =>
  ({ executor: 'constant-arrival-rate', rate: 10, duration, startTime, preAllocatedVUs: 1, workload }) as const;

test('a load runs for its own time, several for that in which any of them does', () => {
  const times = new LoadTimes(scenarioOf({ early: arrivals('3s'), late: arrivals('4s', '10s'), within: arrivals('1s', '1s') }));
  const during = times.during(PHASES);
  const baselineMs = (...loads: string[]) => during({ phase: 'baseline', loads });
  expect(baselineMs('early')).toBe(2_000);
  expect(during({ loads: ['early'], phase: 'warmup' })).toBe(1_000);
  expect(baselineMs('late')).toBe(4_000);
  expect(baselineMs('early', 'within')).toBe(2_000);
  expect(during({ phase: 'baseline' })).toBe(6_000);
  expect(during({ phase: 'fault' })).toBe(0);
  times.stopped(11_000);
  times.stopped(12_000);
  expect(baselineMs('late')).toBe(1_000);
});

/** The rate of a load of 5 s, whose operations begin and end at these times. */
function rateOf(operations: readonly (readonly [scheduledMs: number, atMs: number])[]): number | undefined {
  const scenario = scenarioOf({ a: arrivals('5s') });
  const times = new LoadTimes(scenario);
  const recorder = new Recorder((ms): Phase => (ms < 1_000 ? 'warmup' : 'baseline'), 0, [], times);
  const success = { load: 'a', operation: 'read', isRead: true, outcome: 'ok', code: undefined } as const;
  for (const [scheduledMs, atMs] of operations.toSorted((a, b) => a[1] - b[1]))
    recorder.ended({ ...success, scheduledMs, sentMs: scheduledMs, atMs });
  return loadResults(scenario, recorder, times, PHASES)[0]?.okPerSecond;
}

const tenASecond = (tookMs: (at: number) => number) =>
  Array.from({ length: 50 }, (_, at) => [at * 100, at * 100 + tookMs(at)] as const);

test('a rate counts what ended after the warm-up', () => {
  expect(rateOf(tenASecond(() => 3))).toBe(10);
  expect(rateOf(tenASecond(() => 450))).toBeCloseTo(10, 0);
});

test('a straggler does not lower a rate by its time', () => {
  expect(rateOf(tenASecond((at) => (at === 48 ? 10_000 : 3)))).toBe(9.75);
});

test('the rate of an overloaded server is that of its responses', () => {
  // One after another, 200 ms each: 5 a second.
  expect(rateOf(tenASecond((at) => (at + 1) * 200 - at * 100))).toBeCloseTo(5, 0);
});

test('iterations that outlast the warm-up or the load count with all the time that they took', () => {
  const twenty = (scheduledMs: number, atMs: number) => Array.from({ length: 20 }, () => [scheduledMs, atMs] as const);
  expect(rateOf(twenty(0, 7_000))).toBeCloseTo(20 / 7);
  expect(rateOf([...twenty(0, 4_000), ...twenty(4_000, 8_000)])).toBe(5);
});

test('iterations that are used up early end their load', () => {
  const load = { executor: 'shared-iterations', vus: 1, iterations: 50, maxDuration: '100s', workload } as const;
  const times = new LoadTimes(scenarioOf({ a: load }));
  times.spanOf('a')?.ended(6_000);
  times.spanOf('a')?.ended(2_000);
  expect(times.during(PHASES)({ phase: 'baseline' })).toBe(5_000);
});

test('a load whose iterations were over before the warm-up was is counted by its warm-up', () => {
  const load = { executor: 'shared-iterations', vus: 1, iterations: 50, maxDuration: '100s', workload } as const;
  const scenario = scenarioOf({ fill: load, a: arrivals('5s'), silent: arrivals('5s') });
  const times = new LoadTimes(scenario);
  const recorder = new Recorder((ms): Phase => (ms < 1_000 ? 'warmup' : 'baseline'), 0, [], times);
  for (const [name, scheduledMs] of [
    ['fill', 100],
    ['fill', 490],
    ['a', 100],
    ['a', 1_100],
  ] as const)
    recorder.ended({
      load: name,
      operation: 'read',
      isRead: true,
      outcome: 'ok',
      code: undefined,
      scheduledMs,
      sentMs: scheduledMs,
      atMs: scheduledMs + 10,
    });
  expect(loadResults(scenario, recorder, times, PHASES)).toMatchObject([
    { load: 'fill', ended: 2, ok: 2, runningMs: 500, okPerSecond: 4 },
    { load: 'a', ended: 2, ok: 2 },
    { load: 'silent', ended: 0, ok: 0 },
  ]);
});
