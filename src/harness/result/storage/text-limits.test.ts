import { expect, test } from 'vitest';
import { Random } from '../../../runtime/random.ts';
import { VirtualClock } from '../../../runtime/virtual-clock.ts';
import { runLoads } from '../../load/users/run-loads.ts';
import type { Invoke } from '../../workloads/driver.ts';
import type { LoadEvent } from '../../workloads/operation.ts';
import { arrivals, recorderOf, scenarioOf } from '../../load/users/testing/fake-server.ts';
import { cut } from './text-limits.ts';

test('a long text is cut once, with a note, and never inside a character', () => {
  expect(cut('x'.repeat(100), 'code')).toHaveLength(100);
  const short = cut('x'.repeat(1_000), 'code');
  expect(short).toBe(`${'x'.repeat(100)}… (900 more characters)`);
  expect(cut(short, 'code')).toBe(short);
  expect(cut(`x${'😀'.repeat(100)}`, 'code').isWellFormed()).toBe(true);
});

test('neither the results nor the histories get a long text of any target', async () => {
  const long = 'x'.repeat(100_000);
  const words = { outcome: 'fail', code: long, message: long } as const;
  const invoke: Invoke = () =>
    Promise.resolve({ ...words, stack: long, steps: [{ ...words, name: long, startMs: 0, durationMs: 0 }] });
  const [clock, scenario] = [new VirtualClock(), scenarioOf({ a: arrivals(1, '1s') })];
  const [recorder, history] = [recorderOf(scenario), [] as LoadEvent[]];
  const running = runLoads({ scenario, clock, random: new Random(1), invoke, recorder, sink: (event) => history.push(event) });
  await clock.advanceAsync(2_000);
  await running;
  expect(recorder.failures()).toMatchObject([{ message: expect.stringMatching(/… \(99000 more characters\)$/) as string }]);
  expect(JSON.stringify(history).length).toBeLessThan(8_000);
});
