import { expect, test } from 'vitest';
import { ticks } from '../../observe/calls/testing/builders.ts';
import { digestOf } from '../../observe/ledger/call-account.ts';
import { INSERT } from '../../observe/ledger/testing/jobs.ts';
import { writesAt } from '../../observe/ledger/testing/timed-ledger.ts';
import { callKey } from '../../result/parts/calls.ts';
import { fakeSystem, runTimers } from '../testing/fakes.ts';
import { countWorkerCalls } from './worker-calls.ts';

const READ = { name: 'SELECT a' };
const WRITE = { from: 'worker', to: 'db', protocol: 'postgresql', kind: 'statement', name: INSERT.name };
const ended = (total, more) => ({ calls: [{ ...WRITE, ...more, total, bytes: 10 * total }], ongoing: [] });
const ongoing = (more) => ({ calls: [], ongoing: [{ ...WRITE, ...more }] });
const endless = ticks(80, 9_600, 200);

// The requests end at 10 s, when the wait begins. The worker has been connected since 0.
test.for([
  ['too few requests', { requests: 2 }, [], undefined, 0],
  ['no worker', {}, writesAt(endless, { from: 'api' }), { calls: [], ongoing: [] }, 0],
  ['jobs that end', {}, writesAt(ticks(3, 9_900, 100)), ended(3), 1_100],
  ['one job', {}, writesAt([10_000]), ended(1), 1_000],
  ['an empty poll', {}, writesAt(endless, { affectedRows: 0 }), ongoing({ isWrite: false }), 2_500],
  ['a rare read', {}, writesAt([7_000, 10_000], READ), ended(2, READ), 5_000],
  ['a rare write', {}, writesAt([7_000, 10_000]), ongoing({ isWrite: true }), 5_000],
  ['a rare known timer', { isTimer: true }, writesAt([4_000, 7_000], READ), ongoing({ ...READ, isWrite: false }), 0],
  ['a known heartbeat', { isTimer: true, requests: 90 }, writesAt(endless), ongoing({ isWrite: true }), 2_500],
  ['a backlog', { requests: 90 }, writesAt(endless), ongoing({ isWrite: true, isBacklog: true }), 5_000],
  ['a write that has caught up', { requests: 28 }, writesAt(endless), ongoing({ isWrite: true }), 5_000],
  ['a write that began before the requests', { requests: 90 }, writesAt(ticks(99, 0, 500)), ongoing({ isWrite: true }), 5_000],
  ['a read that goes on', { requests: 90 }, writesAt(endless, READ), ongoing({ ...READ, isWrite: false }), 2_500],
  ['jobs that were dropped', { requests: 90 }, writesAt(ticks(3, 9_800, 100)), ended(3), 1_000],
])('the totals with %s', async ([, { requests = 3, isTimer }, calls, expected, waitedMs]) => {
  const { watch, clock } = fakeSystem(calls, { 'POST /a': ticks(requests, 9_000, 10) });
  watch.ledger.roles.connectedMs.set('worker', 0);
  if (isTimer) watch.ledger.roles.timers.add(digestOf(callKey(calls[0])));
  clock.advance(10_000);
  expect([await runTimers(clock, countWorkerCalls(watch, 5_000)), clock.now() - 10_000]).toEqual([expected, waitedMs]);
});

test('there are no totals after an interrupt', async () => {
  const { watch, interrupt } = fakeSystem([], { 'POST /a': [0, 1, 2] });
  interrupt.abort();
  expect(await countWorkerCalls(watch, 5_000)).toBeUndefined();
});
