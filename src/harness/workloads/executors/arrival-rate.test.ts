import { describe, expect, test } from 'vitest';
import { Random } from '../../../runtime/random.ts';
import { VirtualClock } from '../../../runtime/virtual-clock.ts';
import { timesOf } from '../../load/statistics/figures/operation-figures.ts';
import { runLoads } from '../../load/users/run-loads.ts';
import type { Invoke } from '../driver.ts';
import type { LoadEvent } from '../operation.ts';
import { arrivals, deafServer, fakeServer, ramp, recorderOf, scenarioOf } from '../../load/users/testing/fake-server.ts';
import { run } from '../../load/users/testing/virtual-run.ts';

describe('ramping arrivals', () => {
  test('start on the schedule, from the start of the load, and are dropped when no user is free', async () => {
    const clock = new VirtualClock();
    const stages = [
      { target: 40, duration: '1s' },
      { target: 40, duration: '1s' },
    ];
    const load = ramp(stages, { startTime: '250ms' });
    const outcome = await run(clock, scenarioOf({ a: load }), fakeServer(clock, 5));
    const expected = Array.from({ length: 60 }, (_, at) => 250 + (at < 20 ? 1_000 * Math.sqrt(at / 20) : 1_000 + (at - 20) * 25));
    expect(outcome.ends.map(({ scheduledMs }) => scheduledMs.toFixed(6))).toEqual(expected.map((at) => at.toFixed(6)));
    expect(outcome.recorder.lag.max).toBeLessThanOrEqual(1);
    expect(outcome.report.durationMs).toBeCloseTo(2_250, 3);

    const few = ramp(stages, { maxVUs: 3 });
    const dropping = await run(new VirtualClock(), scenarioOf({ a: few }), deafServer);
    expect(dropping.report.loads).toMatchObject([{ scheduled: 60, started: 3, dropped: 57, cutOff: 3, virtualUsers: 3 }]);
    expect(dropping.seconds.map(({ dropped }) => dropped).slice(0, 2)).toEqual([17, 40]);
  });

  test('an abort on the way up begins nothing more', async () => {
    const clock = new VirtualClock();
    const controller = new AbortController();
    clock.schedule(1_001, () => controller.abort());
    const load = ramp([{ target: 100, duration: '10s' }]);
    const outcome = await run(clock, scenarioOf({ a: load }), fakeServer(clock, 30), { signal: controller.signal });
    // With the rate rising from 0, arrival k comes at sqrt(k / 5) s, here for k = 0 to 5.
    expect(outcome.ends).toHaveLength(6);
    expect(clock.pendingTimers).toBe(0);
  });
});

test('thousands of preallocated users are made only when arrivals need them', async () => {
  const stages = [{ target: 1_000, duration: '1s' }];
  const scenario = scenarioOf({ a: ramp(stages, { startRate: 1_000, preAllocatedVUs: 10_000, maxVUs: 10_000 }) });
  const clock = new VirtualClock();
  const quick = await run(clock, scenario, fakeServer(clock, 5));
  expect(quick.report.loads[0]?.virtualUsers).toBeLessThan(100);
  const stalled = await run(new VirtualClock(), scenario, deafServer);
  expect(stalled.report.loads).toMatchObject([{ started: 1_000, dropped: 0, virtualUsers: 1_000 }]);
});

describe('a generator that is 200 arrivals late', () => {
  const scenario = scenarioOf({
    a: ramp([{ target: 1_000, duration: '1s' }], { startRate: 1_000, preAllocatedVUs: 1, maxVUs: 1_000 }),
  });

  test('lets responses free its users before it adds many', async () => {
    const clock = new VirtualClock();
    const { report } = await run(clock, scenario, () => Promise.resolve({ outcome: 'ok' }), { originMs: -200 });
    expect(report.loads).toMatchObject([{ started: 1_000, dropped: 0 }]);
    expect(report.loads[0]?.virtualUsers).toBeLessThan(100);
  });

  test('still gives each arrival a user if the system does not respond', async () => {
    const { report } = await run(new VirtualClock(), scenario, deafServer, { originMs: -200 });
    expect(report.loads).toMatchObject([{ started: 1_000, dropped: 0, virtualUsers: 1_000 }]);
  });
});

function mostInFlight(events: readonly LoadEvent[]): number {
  let inFlight = 0;
  let most = 0;
  for (const { type } of events) most = Math.max(most, (inFlight += type === 'invoke' ? 1 : -1));
  return most;
}

describe('a load with many preallocated users', () => {
  const scenario = scenarioOf({ a: arrivals(2_000, '2s', { preAllocatedVUs: 2_000, maxVUs: 2_000 }) });

  test('catches up on 1,000 arrivals with few of them, if the system is fast', async () => {
    const { report, events } = await run(new VirtualClock(), scenario, () => Promise.resolve({ outcome: 'ok' }), {
      originMs: -500,
    });
    expect(report.loads).toMatchObject([{ started: 4_000, dropped: 0 }]);
    expect(mostInFlight(events)).toBeLessThan(50);
  });

  test.each([2, 50, 400])('starts every arrival on time if the system takes %i ms', async (delayMs) => {
    const clock = new VirtualClock();
    const { recorder, events } = await run(clock, scenario, fakeServer(clock, delayMs));
    expect(recorder.lag.max).toBeLessThanOrEqual(1);
    expect(mostInFlight(events)).toBeGreaterThanOrEqual(2 * delayMs);
  });
});

test('a generator that is too late for its users drops the oldest arrivals', async () => {
  const scenario = scenarioOf({ a: arrivals(1_000, '4s', { preAllocatedVUs: 100, maxVUs: 100 }) });
  const clock = new VirtualClock();
  const recorder = recorderOf(scenario);
  const invoke: Invoke = () => Promise.resolve({ outcome: 'ok' });
  const running = runLoads({ scenario, clock, random: new Random(1), invoke, recorder, originMs: -2_990 });
  await clock.advanceAsync(2_000);
  await running;
  const [first, second, third, fourth] = recorder.timeline().map(({ dropped }) => dropped);
  expect(first).toBeGreaterThan(800);
  expect(second).toBeGreaterThan(800);
  expect([third, fourth]).toEqual([0, 0]);
});

// Of the arrivals of 2 s, a fifth are due while the server stalls for 400 ms. Their waits are spread evenly from 0 to 400 ms.
test.for([100, 20_000])('a stall has the right percentiles at %i requests a second', { tags: 'heavy' }, async (rate) => {
  const clock = new VirtualClock();
  const scenario = scenarioOf({ a: arrivals(rate, '2s', { preAllocatedVUs: 10_000 }) });
  const { recorder, report } = await run(clock, scenario, fakeServer(clock, 1, 1_000, 1_400));
  expect(report.loads).toMatchObject([{ started: 2 * rate, dropped: 0 }]);
  const times = timesOf(recorder, {}, 'responseTime');
  for (const [percentile, ms] of Object.entries({ 50: 1, 90: 201, 95: 301, 99: 381, 100: 401 }))
    expect(times.nearestRank(Number(percentile)) / 1_000 / ms, `p${percentile}`).toBeCloseTo(1, 2);
});

test.for([
  [{ outcome: 'ok' }, 2, 10],
  [{ outcome: 'fail', code: 'HTTP_503' }, undefined, 10],
  [{ outcome: 'fail', code: 'HTTP_503' }, 2, 30],
  [{ outcome: 'fail', code: 'HTTP_429' }, 1, 20],
  [{ outcome: 'fail', code: 'HTTP_404' }, 2, 10],
  [{ outcome: 'ok', hasRetryableRequest: true }, 1, 20],
] as const)('ten arrivals that end with %j and have %s retries start %i operations', async ([answer, retries, started]) => {
  const load = ramp([{ target: 10, duration: '1s' }], { startRate: 10, retries });
  const { report } = await run(new VirtualClock(), scenarioOf({ a: load }), () => Promise.resolve(answer));
  expect(report.loads).toMatchObject([{ scheduled: started, started, dropped: 0 }]);
});
