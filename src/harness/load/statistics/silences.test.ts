import { expect, test } from 'vitest';
import { VirtualClock } from '../../../runtime/virtual-clock.ts';
import { sleep } from '../../../runtime/clock.ts';
import type { Load } from '../../scenario/loads.ts';
import type { Invoke } from '../../workloads/driver.ts';
import { silenceProblems, Silences } from './silences.ts';
import { arrivals, closedLoop, scenarioOf } from '../users/testing/fake-server.ts';
import { run } from '../users/testing/virtual-run.ts';

/** The server answers within a millisecond, but not between the two instants. */
async function problemsOf(load: Load, deafFromMs: number, deafToMs: number): Promise<string[]> {
  const clock = new VirtualClock();
  const startMs = clock.now();
  const invoke: Invoke = async () => {
    const atMs = clock.now() - startMs;
    const isDeaf = atMs >= deafFromMs && atMs < deafToMs;
    await sleep(clock, isDeaf ? 1_000 : 1);
    return isDeaf ? { outcome: 'fail', code: 'deadline-exceeded' } : { outcome: 'ok', value: null };
  };
  const scenario = scenarioOf({ a: load });
  const { recorder } = await run(clock, scenario, invoke);
  return silenceProblems(scenario, recorder.silences);
}

test('a closed loop that nobody answered for long is named, although few operations failed', async () => {
  const load = closedLoop(2, '10s');
  expect(await problemsOf(load, 0, 0)).toEqual([]);
  expect(await problemsOf(load, 5_000, 20_000)).toEqual([
    expect.stringMatching(/^no operation of the load a succeeded for 5\.0s of its 10\.0s, from 5\.0s on/),
  ]);
  expect(await problemsOf(load, 3_000, 5_000)).toEqual([expect.stringMatching(/ for 2\.0s of its 10\.0s, from 3\.0s on/)]);
  expect(await problemsOf(closedLoop(2, '30s'), 3_000, 4_000)).toEqual([]);
});

test('an arrival rate goes on asking, and its failures show it', async () => {
  expect(await problemsOf(arrivals(100, '10s', { preAllocatedVUs: 200 }), 5_000, 20_000)).toEqual([]);
});

test('a time without users is no silence, although the first operation after it fails', () => {
  const silences = new Silences();
  for (let atMs = 0; atMs < 1_000; atMs++) silences.ended('a', atMs, atMs + 1, false);
  silences.ended('a', 9_000, 9_001, true);
  silences.ended('a', 9_001, 10_000, false);
  expect(silences.of('a')?.longest).toEqual({ fromMs: 9_000, toMs: 9_001 });
});

test('random faults explain a silence, as scheduled ones do', () => {
  const silences = new Silences();
  for (let atMs = 0; atMs < 1_000; atMs++) silences.ended('a', atMs, atMs + 1, false);
  silences.ended('a', 1_000, 9_000, true);
  const loads = { a: closedLoop(1, '60s') };
  expect(silenceProblems(scenarioOf(loads), silences)).toHaveLength(1);
  const nemesis = { every: ['9s', '14s'], lasts: ['3s', '5s'], mix: [{ kind: 'crash', target: 'all' }] } as const;
  expect(silenceProblems(scenarioOf(loads, { nemesis }), silences)).toEqual([]);
});
