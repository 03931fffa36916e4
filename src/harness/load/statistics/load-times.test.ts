import { expect, test } from 'vitest';
import type { Phase } from '../../result/schema.ts';
import { loadResults } from './load-results.ts';
import { LoadTimes } from './load-times.ts';
import type { PlannedOperation } from '../../workloads/operation.ts';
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
  expect(during({ load: 'early' })).toBe(2_000);
  expect(during({ load: 'early', phase: 'warmup' })).toBe(1_000);
  expect(during({ load: 'late' })).toBe(4_000);
  expect(during({})).toBe(6_000);
  expect(during({ phase: 'fault' })).toBe(0);
  expect(times.within(PHASES)).toBe(7_000);
  times.stopped(11_000);
  times.stopped(12_000);
  expect(during({ load: 'late' })).toBe(1_000);
});

/** Rate of 10 arrivals a second for 5 s, where the arrival `at` is answered after `tookMs(at)`. */
function rateOf(tookMs: (at: number) => number, load = arrivals('5s')): number {
  const times = new LoadTimes(scenarioOf({ a: load }));
  const recorder = new Recorder((ms): Phase => (ms < 1_000 ? 'warmup' : 'baseline'), 0, [], times);
  const operation: PlannedOperation = { load: 'a', kind: 'call', workload: 'registers', operation: 'read', key: 0 };
  const ends = Array.from({ length: 50 }, (_, at) => ({ scheduledMs: at * 100, atMs: at * 100 + tookMs(at) }));
  for (const { scheduledMs, atMs } of ends.sort((a, b) => a.atMs - b.atMs))
    recorder.record({
      type: 'ok',
      process: 0,
      atMs,
      operation,
      scheduledMs,
      sentMs: scheduledMs,
      value: undefined,
      code: undefined,
    });
  const completed = recorder.measured().reduce((sum, cell) => sum + (cell.phase === 'warmup' ? 0 : cell.completed), 0);
  return (completed * 1_000) / times.during(PHASES)({ load: 'a' });
}

test('a rate is that of the answers, whatever each took', () => {
  expect(rateOf(() => 3)).toBe(10);
  expect(rateOf(() => 2_500)).toBe(10);
});

test('one that is waited for does not change it', () => {
  expect(rateOf((at) => (at === 48 ? 10_000 : 3))).toBeCloseTo(9.75);
});

test('what waits in a queue that grows is not yet served', () => {
  // One after another, 200 ms each: 5 a second.
  expect(rateOf((at) => (at + 1) * 200 - at * 100)).toBe(5);
});

test('iterations that are used up early end their load', () => {
  const load = { executor: 'shared-iterations', vus: 1, iterations: 50, maxDuration: '100s', workload } as const;
  const times = new LoadTimes(scenarioOf({ a: load }));
  times.busy('a', 2_000);
  times.busy('a', 6_000);
  expect(times.during(PHASES)({ load: 'a' })).toBe(5_000);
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
