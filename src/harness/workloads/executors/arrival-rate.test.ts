import { describe, expect, test } from 'vitest';
import { VirtualClock } from '../../../runtime/virtual-clock.ts';
import { deafServer, fakeServer, ramp, scenarioOf } from '../../load/users/testing/fake-server.ts';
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
