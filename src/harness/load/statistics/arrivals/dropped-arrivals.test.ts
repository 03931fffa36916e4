import { describe, expect, test } from 'vitest';
import { type Clock, sleep } from '../../../../runtime/clock.ts';
import { Random } from '../../../../runtime/random.ts';
import { VirtualClock } from '../../../../runtime/virtual-clock.ts';
import type { Load } from '../../../scenario/loads.ts';
import type { Scenario } from '../../../scenario/scenario.ts';
import { droppedProblems, unfinishedProblems } from './dropped-arrivals.ts';
import type { Invoke } from '../../../workloads/driver.ts';
import { arrivals, closedLoop, fakeServer, ramp, scenarioOf } from '../../users/testing/fake-server.ts';
import { run } from '../../users/testing/virtual-run.ts';

function oneAtATime(clock: Clock, tookMs: number): Invoke {
  let freeMs = 0;
  return async () => {
    freeMs = Math.max(freeMs, clock.now()) + tookMs;
    await sleep(clock, freeMs - clock.now());
    return { outcome: 'ok' };
  };
}

function exponential(clock: Clock, meanMs: number): Invoke {
  const random = new Random(7);
  return async () => {
    await sleep(clock, random.exponential(meanMs));
    return { outcome: 'ok' };
  };
}

async function problemsOf(load: Load, server: (clock: Clock) => Invoke, more: Partial<Scenario> = {}): Promise<string[]> {
  const clock = new VirtualClock();
  const scenario = scenarioOf({ a: load }, { operationTimeout: '30s', ...more });
  const { recorder } = await run(clock, scenario, server(clock));
  return droppedProblems(scenario, recorder);
}

const few = { maxVUs: 5, gracefulStop: '30s' };

describe('the number of virtual users that would have been enough', () => {
  test.each<[string, Load, (clock: Clock) => Invoke, least: number, most: number]>([
    ['answers that take their time', arrivals(50, '20s', few), (clock) => fakeServer(clock, 500), 25, 30],
    ['a queue that grows', arrivals(50, '4s', few), (clock) => oneAtATime(clock, 50), 100, 130],
    ['a server that stands still once', arrivals(50, '20s', few), (clock) => fakeServer(clock, 10, 5_000, 7_000), 100, 110],
    ['a rising rate', ramp([{ target: 100, duration: '10s' }], few), (clock) => fakeServer(clock, 300), 30, 40],
    ['chance', arrivals(50, '10s', { ...few, arrivals: 'poisson' }), (clock) => exponential(clock, 300), 20, 500],
  ])('for %s', async (_, load, server, least, most) => {
    const [problem = ''] = await problemsOf(load, server);
    const enough = Number(/(\d+) would have been enough \(maxVUs/.exec(problem)?.[1]);
    expect(enough).toBeGreaterThanOrEqual(least);
    expect(enough).toBeLessThanOrEqual(most);
    expect(await problemsOf({ ...load, maxVUs: enough } as Load, server)).toEqual([]);
  });
});

test('names what was dropped after the warm-up, unless a threshold judges it', async () => {
  const slow = (clock: Clock) => fakeServer(clock, 1_000);
  const load = arrivals(10, '3s', few);
  expect(await problemsOf(load, slow)).toEqual([
    expect.stringMatching(
      /^15 of 30 scheduled iterations of the load a were never sent, because all 5 virtual users were waiting/,
    ),
  ]);
  expect(await problemsOf(load, slow, { warmup: '2s' })).toEqual([expect.stringMatching(/^15 of 30 scheduled iterations/)]);
  const ofWarmup = { 'dropped_iterations{phase:warmup}': ['count<100'] };
  expect(await problemsOf(load, slow, { warmup: '2s', thresholds: ofWarmup })).toHaveLength(1);
  expect(await problemsOf(load, slow, { warmup: '2950ms' })).toEqual([]);
  for (const metric of ['dropped_iterations', 'dropped_iterations{load:a}'])
    expect(await problemsOf(load, slow, { thresholds: { [metric]: ['rate<10'] } })).toEqual([]);
  expect(await problemsOf(closedLoop(5, '3s'), slow)).toEqual([]);
});

test('names shared iterations for which there was no time, unless a threshold judges their number', async () => {
  const load: Load = {
    executor: 'shared-iterations',
    vus: 2,
    iterations: 10,
    maxDuration: '3s',
    workload: { kind: 'registers' },
  };
  const problemsAfter = async (tookMs: number, more: Partial<Scenario> = {}) => {
    const clock = new VirtualClock();
    const scenario = scenarioOf({ a: load }, more);
    const { recorder } = await run(clock, scenario, fakeServer(clock, tookMs));
    return unfinishedProblems(scenario, recorder);
  };
  expect(await problemsAfter(100)).toEqual([]);
  expect(await problemsAfter(1_000)).toEqual([expect.stringMatching(/^6 of 10 iterations of the load a were made/)]);
  expect(await problemsAfter(1_000, { thresholds: { operations: ['count>=5'] } })).toEqual([]);
  expect(await problemsAfter(1_000, { thresholds: { 'operations{outcome:fail}': ['count==0'] } })).toHaveLength(1);
  expect(await problemsAfter(1_000, { thresholds: { operations: ['rate>=1'] } })).toHaveLength(1);
});
