import { expect, test } from 'vitest';
import { sleep } from '../../../runtime/clock.ts';
import { Random } from '../../../runtime/random.ts';
import { VirtualClock } from '../../../runtime/virtual-clock.ts';
import type { Measures } from '../../workloads/measures.ts';
import type { Drivers } from './connect.ts';
import { SingleRounds } from './single-rounds.ts';

/** Each iteration sends a slow and a quick request at once, and records a check and a point. */
function start(furtherRequests = 0) {
  const clock = new VirtualClock();
  const [rounds, leaked, iterations] = [new SingleRounds(clock), [] as unknown[], [] as unknown[]];
  const outer: Required<Measures> = {
    points: [],
    request: (...args) => leaked.push(args),
    sample: (...args) => leaked.push(args),
  };
  const { measures, awaitTurn, limitThinkTime } = rounds.intercept(outer);
  const send = async (name: string, durationMs: number): Promise<void> => {
    await awaitTurn?.();
    const startMs = clock.now();
    await sleep(clock, durationMs);
    measures?.request('web', name, startMs, clock.now(), { outcome: 'ok' });
  };
  const drivers = {
    loads: { web: { workload: { kind: 'function' } } },
    async invoke(operation: { iteration: number }) {
      iterations.push(operation.iteration);
      await Promise.all([send('slow', 3_000), send('quick', 1)]);
      for (let at = 0; at < furtherRequests; at++) await send('further', 1);
      measures?.sample('web', 'check', 'is fine', 1);
      measures?.points?.push(['checks', 0, 1, {}]);
      await sleep(clock, limitThinkTime?.(30_000) ?? 0);
      return { outcome: 'ok' };
    },
  } as unknown as Drivers;
  const players = { drivers, started: new Map([['web', 5]]), generators: 2, random: new Random(1) };
  const step = async () => {
    const stepping = rounds.step({ originMs: 0, keepsThinkTime: false }, players);
    await clock.advanceAsync(4_000);
    const { requests, isRoundOver } = await stepping;
    return [...requests.map(({ operation }) => operation), ...(isRoundOver ? ['over'] : [])].join(' ');
  };
  return { rounds, step, iterations, players, leaks: () => [...leaked, ...outer.points] };
}

test('a round sends one request in each step, without think time, and no measurement leaves it', async () => {
  const { step, iterations, players, leaks } = start();
  const steps: string[] = [];
  for (let at = 0; at < 8; at++) steps.push(await step());
  expect(steps).toEqual(['', '', 'slow', 'quick over', '', '', 'slow', 'quick over']);
  expect([iterations, players.started.get('web'), leaks()]).toEqual([[10, 12], 7, []]);
});

test('the pauses between its requests do not cut a long flow off', async () => {
  const { step } = start(30);
  const steps: string[] = [];
  for (let at = 0; at < 34; at++) steps.push(await step());
  expect(steps.slice(4)).toEqual([...Array.from({ length: 29 }, () => 'further'), 'further over']);
});

test('a cancelled round no longer holds requests back', async () => {
  const { rounds, step } = start();
  await step();
  await step();
  rounds.cancel();
  expect(rounds.isActive).toBe(false);
  expect(rounds.intercept({ request() {}, sample() {} }).awaitTurn?.()).toBeUndefined();
});
