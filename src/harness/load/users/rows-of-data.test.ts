// Each generator knows only its share, and together they must use every row once.

import { expect, test } from 'vitest';
import { VirtualClock } from '../../../runtime/virtual-clock.ts';
import type { Load } from '../../scenario/loads.ts';
import type { ValidScenario } from '../../scenario/valid-scenario.ts';
import type { NumberedAction } from '../../workloads/action.ts';
import { arrivals, closedLoop, fakeServer, rampingUsers, scenarioOf, shared } from './testing/fake-server.ts';
import { run } from './testing/virtual-run.ts';

const workload = { kind: 'function', run: () => Promise.resolve() } as const;
const perUser = (vus: number, iterations: number): Load => ({ executor: 'per-vu-iterations', vus, iterations, workload });

function withRows(load: Load, rows: number | undefined): ValidScenario {
  const valid = scenarioOf({ a: load });
  return { ...valid, loads: { a: { ...valid.loads['a'], rows } } } as ValidScenario;
}

async function endsOf(load: Load, rows: number | undefined, of: number, delayMs = 10) {
  const scenario = withRows(load, rows);
  const ends = [];
  for (let index = 0; index < of; index++) {
    const clock = new VirtualClock();
    ends.push(...(await run(clock, scenario, fakeServer(clock, delayMs), { share: { index, of } })).ends);
    expect(clock.pendingTimers).toBe(0);
  }
  return ends.map(({ type, operation }) => ({ type, ...(operation as unknown as NumberedAction) }));
}

const LOADS: readonly (readonly [string, Load])[] = [
  ['per-vu-iterations', perUser(5, 4)],
  ['shared-iterations', shared(5, 20, { workload })],
  ['constant-vus', closedLoop(5, '30s', { workload })],
  [
    'ramping-vus',
    rampingUsers(
      [
        { target: 5, duration: '1s' },
        { target: 5, duration: '9s' },
      ],
      { workload },
    ),
  ],
  ['constant-arrival-rate', arrivals(50, '30s', { workload })],
];

test.each(LOADS)('%s uses each of 20 rows once, with any number of generators', async (_, load) => {
  for (const generators of [1, 2, 3, 7]) {
    const iterations = (await endsOf(load, 20, generators)).map(({ iteration }) => iteration);
    expect(iterations.toSorted((a, b) => a - b)).toEqual(Array.from({ length: 20 }, (_, at) => at));
  }
});

test('the flows with the last rows may last beyond the graceful stop, and a generator may have no row', async () => {
  const ends = await endsOf(closedLoop(6, '30s', { workload }), 2, 3, 20_000);
  expect(ends.map(({ type }) => type)).toEqual(['ok', 'ok']);
});

test.each([
  ['users that have time left', closedLoop(5, '30s', { workload }), 100, 300],
  ['arrivals that have time left', arrivals(10, '30s', { workload }), 100, 1_900],
  ['more iterations than rows', shared(5, 30, { workload }), 100, 300],
  ['as many iterations as rows', shared(5, 20, { workload }), 100, undefined],
  ['as many arrivals as rows', arrivals(10, '2s', { workload }), 10, undefined],
  ['users whose last iterations fill the time', closedLoop(5, '350ms', { workload }), 100, undefined],
  ['users that leave rows over', closedLoop(1, '1s', { workload }), 100, undefined],
])('the summary says whether 20 rows ran out early for %s', async (_, load, delayMs, atMs) => {
  const clock = new VirtualClock();
  const { report } = await run(clock, withRows(load, 20), fakeServer(clock, delayMs));
  expect(report.loads[0]?.rowsRanOutAtMs).toBe(atMs);
});

test('with per-vu-iterations, every user does its own number', async () => {
  const users = Map.groupBy(await endsOf(perUser(5, 3), undefined, 2), ({ user }) => user);
  expect([...users].map(([user, own]) => `${user}: ${own.length}`).sort()).toEqual(['0: 3', '1: 3', '2: 3', '3: 3', '4: 3']);
});

test('a mix chooses by weight, and the seed repeats it', async () => {
  const mix = { kind: 'mix', of: { often: { ...workload, weight: 3 }, seldom: workload } } as const;
  const names = async () =>
    (await endsOf(shared(4, 1_000, { workload: mix }), undefined, 1, 1)).map(({ operation }) => operation);
  const chosen = await names();
  expect(chosen.filter((name) => name === 'often').length / 1_000).toBeCloseTo(0.75, 1);
  expect(new Set(chosen)).toEqual(new Set(['often', 'seldom']));
  expect(await names()).toEqual(chosen);
});
