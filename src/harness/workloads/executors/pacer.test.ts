import { describe, expect, test } from 'vitest';
import { timersOf } from '../../../runtime/alarms.ts';
import type { Clock } from '../../../runtime/clock.ts';
import { systemClock } from '../../../runtime/clock.ts';
import { VirtualClock } from '../../../runtime/virtual-clock.ts';
import { Pacer } from './pacer.ts';

function wakeUpsAt(clock: Clock, instants: readonly number[]): number[] {
  const woken: number[] = [];
  let next = 0;
  const pacer = new Pacer(clock, timersOf(clock), () => {
    woken.push(clock.now());
    next++;
    if (next < instants.length) pacer.arm(instants[next] as number);
  });
  pacer.arm(instants[0] as number);
  return woken;
}

describe('the pacer', () => {
  test('is exact in virtual time', () => {
    const clock = new VirtualClock();
    const instants = Array.from({ length: 1_000 }, (_, at) => at * 0.7);
    const woken = wakeUpsAt(clock, instants);
    clock.advance(1_000);
    expect(woken).toHaveLength(1_000);
    for (const [at, instant] of woken.entries()) expect(instant).toBeCloseTo(instants[at] as number, 6);
    expect(clock.pendingTimers).toBe(0);
  });

  test('an instant that has passed is due in the next turn, not inside arm', () => {
    const clock = new VirtualClock();
    clock.advance(10);
    const woken = wakeUpsAt(clock, [5]);
    expect(woken).toEqual([]);
    clock.advance(0);
    expect(woken).toEqual([10]);
  });

  test('waits longer than a timer can', () => {
    const clock = new VirtualClock();
    const woken = wakeUpsAt(clock, [2 ** 32]);
    clock.advance(2 ** 32 - 1);
    expect(woken).toEqual([]);
    clock.advance(1);
    expect(woken).toEqual([2 ** 32]);
  });

  test('cancelled, or armed anew, it forgets the old instant', () => {
    const clock = new VirtualClock();
    let woken = 0;
    const pacer = new Pacer(clock, timersOf(clock), () => woken++);
    pacer.arm(10);
    pacer.arm(20);
    clock.advance(15);
    expect(woken).toBe(0);
    clock.advance(5);
    expect(woken).toBe(1);
    pacer.arm(30);
    pacer.cancel();
    clock.advance(100);
    expect(woken).toBe(1);
    expect(clock.pendingTimers).toBe(0);
  });

  test('on the machine it is never early', async () => {
    const start = systemClock.now();
    const instants = Array.from({ length: 30 }, (_, at) => start + at * 3.3);
    const woken: number[] = [];
    await new Promise<void>((resolve) => {
      const pacer = new Pacer(systemClock, timersOf(systemClock), () => {
        woken.push(systemClock.now());
        if (woken.length === instants.length) resolve();
        else pacer.arm(instants[woken.length] as number);
      });
      pacer.arm(start);
    });
    for (const [at, instant] of woken.entries()) expect(instant).toBeGreaterThanOrEqual((instants[at] as number) - 1e-6);
  });
});
