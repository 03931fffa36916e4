// A history has the time at which a user's client was called, without the waits before it.

import { expect, onTestFinished, test } from 'vitest';
import { sleep } from '../../../runtime/clock.ts';
import { VirtualClock } from '../../../runtime/virtual-clock.ts';
import { verdictOn } from '../../check/testing/interleave.ts';
import type { HistoryEvent } from '../../history/event.ts';
import { closedLoop, scenarioOf } from '../../load/users/testing/fake-server.ts';
import { run } from '../../load/users/testing/virtual-run.ts';
import type { Workload } from '../../scenario/scenario.ts';
import type { Call } from '../action.ts';
import type { Driver } from '../driver.ts';
import { driverOf } from '../testing/driver-of.ts';

/** `run` also checks that every operation begins and ends once, in order. */
async function historyOf(clock: VirtualClock, workload: Workload, users: number, more = {}): Promise<HistoryEvent[]> {
  const driver = await driverOf<Call>(workload, { clock });
  onTestFinished(() => driver.close());
  const scenario = scenarioOf({ a: closedLoop(users, '5s', { workload, ...more }) });
  const { invoke } = driver as Driver;
  const { events } = await run(clock, scenario, invoke, { drivers: new Map([['a', driver as Driver]]) });
  return events.map((event, index) => {
    const { operation: f, value } = event.operation as Call;
    const { process, type, atMs } = event;
    return { index, process, type, f, value: event.type === 'ok' ? event.value : value, timeNs: Math.round(atMs * 1e6) };
  });
}

test.each([
  [500, 'violated'],
  [1_000, 'valid'],
])('a lease of 1s that lasts %d ms is %s, although users wait 600ms between tries', async (lastsMs, verdict) => {
  const clock = new VirtualClock();
  let held = { owner: 0, untilMs: 0 };
  const client = () => ({
    async acquire(_key: string, owner: number) {
      if (clock.now() >= held.untilMs) held = { owner, untilMs: clock.now() + lastsMs };
      return held.owner === owner;
    },
    async release(_key: string, owner: number) {
      if (held.owner === owner) held.untilMs = 0;
    },
  });
  const history = await historyOf(clock, { kind: 'lock', lease: '1s', hold: '600ms', stalls: 1, client }, 4);
  expect(await verdictOn(history, 'lock', 'leased')).toMatchObject({ verdict });
  const [began, ended] = history.filter(({ f, process }) => f === 'hold' && process === 0).map(({ timeNs }) => timeNs);
  expect([began, ended]).toEqual([600e6, 2_600e6]);
});

test.each(['lock', 'log', 'transactions'] as const)('%s leaves out pauses, and the making of a client', async (kind) => {
  const clock = new VirtualClock();
  const calledNs: number[] = [];
  // Each failure costs a client, and makes the lock repeat its release after a pause.
  const fail = async () => {
    calledNs.push(Math.round(clock.now() * 1e6));
    await sleep(clock, 7);
    throw new Error('reset');
  };
  const client = async ({ user }: { user: number }) => {
    if (user >= 0) await sleep(clock, 300);
    return { lock: { acquire: fail, release: fail }, log: { append: fail, poll: fail }, transactions: { transact: fail } }[kind];
  };
  const history = await historyOf(clock, { kind, client } as Workload, 1);
  expect(calledNs.length).toBeGreaterThan(10);
  expect(history.filter(({ type }) => type === 'invoke').map(({ timeNs }) => timeNs)).toEqual(calledNs);
});

test('an operation that is cut off before its call is in the history all the same', async () => {
  const client = () => ({ acquire: async () => true, release: async () => {} });
  const history = await historyOf(new VirtualClock(), { kind: 'lock', hold: '20s', client }, 1, { gracefulStop: '1s' });
  expect(history.map(({ type, timeNs }) => [type, timeNs])).toEqual([
    ['invoke', 6e9],
    ['info', 6e9],
  ]);
});
