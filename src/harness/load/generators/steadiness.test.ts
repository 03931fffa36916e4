import { describe, expect, test } from 'vitest';
import { Random } from '../../../runtime/random.ts';
import type { PhaseInterval } from '../../scenario/phases.ts';
import { arrivals, scenarioOf } from '../users/testing/fake-server.ts';
import { judge, ResponseMedians, steadinessOf } from './steadiness.ts';

/** Milliseconds around 10 with relative deviation `spread`. Neighbours correlate by 0.5. */
function noise(random: Random, length: number, spread: number): number[] {
  let last = 0;
  const normal = () => Math.sqrt(-2 * Math.log(1 - random.float())) * Math.cos(2 * Math.PI * random.float());
  return Array.from({ length }, () => {
    last = 0.5 * last + Math.sqrt(0.75) * normal();
    return 10 * Math.exp(spread * last);
  });
}

/** Number of series, out of 500, in which a trend was seen. `length` counts half seconds. */
function alarms(length: number, shape: (ms: number, at: number) => number = (ms) => ms, spread = 0.15): number {
  const random = new Random(7);
  return Array.from({ length: 500 }, () => judge(noise(random, length, spread).map(shape))).filter(({ isSteady }) => !isSteady)
    .length;
}

describe('500 synthetic series', () => {
  test.each([8, 20, 60, 600])('%d half seconds of correlated noise are steady, but for a few in a hundred', (length) => {
    expect(alarms(length)).toBeLessThan(15);
    expect(alarms(length, undefined, 0.4)).toBeLessThan(15);
  });

  test('a disturbance in the middle, or one wild half second in ten, is no trend', () => {
    expect(alarms(40, (ms, at) => (at >= 18 && at < 22 ? ms * 5 : ms))).toBeLessThan(15);
    expect(alarms(40, (ms, at) => (at % 10 === 3 ? ms * 20 : ms))).toBeLessThan(15);
  });

  test('a warm-up is seen, whatever it takes, and so is a queue that grows', () => {
    for (const length of [20, 60]) {
      expect(alarms(length, (ms, at) => ms * (1 + 20 * Math.exp((-4 * at) / length)))).toBeGreaterThan(475);
      expect(alarms(length, (ms, at) => ms * (1 + (4 * at) / length))).toBeGreaterThan(475);
    }
  });

  test('a change by a tenth is of no interest, however clear', () => {
    expect(alarms(60, (ms, at) => ms * (1 + (0.1 * at) / 60), 0.005)).toBe(0);
  });
});

test('says from where to where it went', () => {
  const series = Array.from({ length: 20 }, (_, at) => 100 - 4 * at);
  expect(judge(series)).toMatchObject({ isSteady: false, firstP50Ms: 98, lastP50Ms: 26 });
  expect(judge(series.toReversed())).toMatchObject({ isSteady: false, firstP50Ms: 26, lastP50Ms: 98 });
  expect(judge(series.fill(5))).toEqual({
    isSteady: true,
    firstP50Ms: 5,
    lastP50Ms: 5,
    probability: expect.closeTo(1) as number,
  });
});

test('judges the successes of each load that is constant, during the baseline only, when there are enough', () => {
  const phases: PhaseInterval[] = [
    { phase: 'warmup', startMs: 0, endMs: 2_000 },
    { phase: 'baseline', startMs: 2_000, endMs: 10_000 },
    { phase: 'fault', startMs: 10_000, endMs: 12_000 },
  ];
  const stages = [{ target: 100, duration: '12s' }];
  const { loads } = scenarioOf({
    constant: arrivals(100, '12s'),
    late: arrivals(100, '5s', { startTime: '7s' }),
    ramp: { executor: 'ramping-arrival-rate', stages, preAllocatedVUs: 1, workload: { kind: 'set' } },
  });
  const medians = new ResponseMedians();
  const ended = (load: string, outcome: 'ok' | 'fail', atMs: number, responseMs: number) =>
    medians.ended({
      load,
      operation: 'read',
      isRead: true,
      outcome,
      code: undefined,
      scheduledMs: atMs - responseMs,
      sentMs: atMs - responseMs,
      atMs,
    });
  for (let atMs = 0; atMs < 12_000; atMs += 100) {
    const isBaseline = atMs >= 2_000 && atMs < 10_000;
    for (const load of Object.keys(loads)) ended(load, 'ok', atMs, isBaseline ? 5 : 5_000 - atMs / 3);
    ended('constant', 'fail', atMs, atMs / 10);
  }
  expect(steadinessOf(loads, phases, medians)).toEqual([
    { load: 'constant', isSteady: true, firstP50Ms: 5, lastP50Ms: 5, probability: expect.closeTo(1) as number },
  ]);
  expect(steadinessOf(loads, [], medians)).toEqual([]);
});
