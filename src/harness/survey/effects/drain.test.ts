import { expect, test } from 'vitest';
import { ticks } from '../../observe/calls/testing/builders.ts';
import { digestOf } from '../../observe/ledger/call-account.ts';
import { learnFromTotals } from '../../observe/ledger/learn-effects.ts';
import { INSERT, type Job, playJobs } from '../../observe/ledger/testing/jobs.ts';
import { makeLedger, writesAt } from '../../observe/ledger/testing/timed-ledger.ts';
import { callKey } from '../../result/parts/calls.ts';
import { describeOpenEffects, describeOpenWrites, describeUnprovenWrites, type DrainPlan } from './drain.ts';

const after = (waitedMs: number) => ({ nowMs: 4_000 + waitedMs, waitedMs, limitMs: 90_000 });

test.for<[string, Job, boolean]>([
  ['writes within requests', (number) => [{ from: 'api', endMs: 100 * number + 5 }], false],
  ['empty polls', () => [{ affectedRows: 0 }], false],
  ['a heartbeat in each second', (number) => (number % 10 === 9 ? [{}] : []), false],
  ['a slow worker', (number) => (number < 15 ? [{ endMs: 250 * (number + 1) }] : []), true],
])('the wait after a load with %s', ([, job, waits]) => {
  expect(describeOpenWrites(playJobs(job), { effects: [], minWaitMs: 0 }, after(0)) !== undefined).toBe(waits);
});

const [stopped, guarded] = [new Set(['worker']), `${INSERT.name} ON CONFLICT DO NOTHING`];

test.for<[string, string, number, Partial<DrainPlan>, boolean]>([
  ['all work is done', INSERT.name, 40, {}, false],
  ['a job may wait for its lease', INSERT.name, 39, {}, true],
  ['no fault has held a job up', INSERT.name, 39, { hasFaults: false }, false],
  ['the worker has died', INSERT.name, 39, { isGone: () => true }, false],
  ['a stopped worker may repeat a job', INSERT.name, 40, { stopped }, true],
  ['a conflict clause may lack its index', guarded, 40, { stopped }, true],
  ['that repeat would be harmless', 'UPDATE orders SET sent = ?', 40, { stopped }, false],
])('the wait 20 s after the load if %s', ([, name, done, changes, waits]) => {
  const effects = learnFromTotals(
    playJobs(() => [{ name }]),
    Infinity,
  );
  const plan: DrainPlan = { effects, hasFaults: true, stopped: new Set(), isGone: () => false, minWaitMs: 0, ...changes };
  const ledger = playJobs((number) => (number < done ? [{ name }] : []));
  expect(describeOpenEffects(ledger, plan, after(20_000)) !== undefined).toBe(waits);
});

const losesOne =
  (call = {}): Job =>
  (number) =>
    number === 5 ? [] : [call];

test.for<[string, Job, Partial<DrainPlan>, boolean]>([
  ['each request has its write', () => [{}], {}, false],
  ['a job of a worker is missing', losesOne(), {}, true],
  ['a job of the API is missing', losesOne({ from: 'api' }), {}, true],
  ['a job was done twice', (number) => (number === 5 ? [{}, {}] : [{}]), {}, true],
  ['a slow worker goes on', (number) => (number < 23 ? [{ endMs: 1_000 * (number + 1) }] : []), {}, true],
  ['the API has a timer', (number) => (number < 23 ? [{ from: 'api', endMs: 1_000 * number + 1_050 }] : []), {}, false],
  ['a stopped worker may repeat a job', () => [{}], { stopped }, true],
  ['the worker has died', losesOne(), { isGone: () => true }, false],
])('the wait 20 s after one pass with faults if %s', ([, job, changes, waits]) => {
  const plan: DrainPlan = { effects: [], hasFaults: true, stopped: new Set(), isGone: () => false, minWaitMs: 0, ...changes };
  expect(describeUnprovenWrites(playJobs(job), plan, after(20_000)) !== undefined).toBe(waits);
});

test('a worker that finishes its first job at the end of the load is awaited, but not for long', () => {
  const ledger = playJobs((number) => (number === 0 ? [{ endMs: 3_900 }] : []));
  const describeAfter = (waitedMs: number) =>
    describeOpenWrites(ledger, { effects: [], minWaitMs: 0 }, { nowMs: 4_000 + waitedMs, waitedMs, limitMs: 30_000 });
  expect([2_000, 4_000].map(describeAfter)).toEqual(['worker has only just begun to write', undefined]);
});

test('no further repeat is awaited once the server has ignored one', () => {
  const ledger = playJobs((number) => (number === 5 ? [{}, { affectedRows: 0 }] : [{}]));
  const plan = { effects: learnFromTotals(ledger, Infinity), hasFaults: true, stopped, isGone: () => false, minWaitMs: 0 };
  expect(plan.effects).toHaveLength(1);
  expect(describeOpenEffects(ledger, plan, after(20_000))).toBeUndefined();
});

test('a threshold waits for a sparse write to stop, but not for ever', () => {
  const ledger = playJobs((number) => (number < 12 ? [{ endMs: 1_000 * number }] : []));
  const waits = (minWaitMs: number, waitedMs: number) =>
    describeOpenWrites(ledger, { effects: [], minWaitMs }, after(waitedMs)) !== undefined;
  expect([waits(0, 0), waits(20_000, 0), waits(20_000, 7_000)]).toEqual([false, true, false]);
});

const BEHIND = 'worker has done 30 of 40 writes';
const DONE = 'worker has done 40 of 40 writes, and may repeat some';
// The effect has a delay of 50 ms. The last write is at 0, and ten more need about a second.
test.for([
  [30, 5_049, 9_000, {}, BEHIND],
  [30, 5_050, 9_000, {}, undefined],
  [30, 9_000, 5_049, {}, BEHIND],
  [30, 9_000, 9_000, { minWaitMs: 9_000 }, BEHIND],
  [30, 9_000, 9_001, { minWaitMs: 9_000 }, undefined],
  [30, 0, 6_499, { limitMs: 6_600 }, BEHIND],
  [30, 0, 6_500, { limitMs: 6_900 }, undefined],
  [30, 0, 6_500, { limitMs: 7_000 }, BEHIND],
  [40, 999, 0, {}, DONE],
  [40, 1_000, 0, {}, undefined],
  [40, 1_000, 89_999, { stopped }, DONE],
  [40, 1_000, 90_000, { stopped }, undefined],
  [41, 1_000, 0, { stopped }, undefined],
])(
  '%i writes, a silence of %i ms and a wait of %i ms, with %j',
  ([done, nowMs, waitedMs, { limitMs = 180_000, ...more }, text]) => {
    const effects = learnFromTotals(
      playJobs(() => [{}]),
      Infinity,
    ).map((each) => ({ ...each, delayMs: 50 }));
    const ledger = playJobs((number) => (number === 0 ? writesAt(ticks(done, 100 - 100 * done, 100)) : []));
    const plan = { effects, hasFaults: false, stopped: new Set(), isGone: () => false, minWaitMs: 0, ...more };
    expect(describeOpenEffects(ledger, plan, { nowMs, waitedMs, limitMs })).toBe(text);
  },
);

const COLD = 'worker has only just begun to write';
const mails = (count) => writesAt(ticks(count, -9_000, 1), { name: 'INSERT INTO mails VALUES (?)' });
test.for([
  ['one write', 3, writesAt([0]), {}, COLD],
  ['two requests', 2, writesAt([0]), {}, undefined],
  ['an older write', 3, writesAt([-1]), {}, undefined],
  ['three writes', 9, writesAt([0, 0, 0]), {}, COLD],
  ['four writes', 9, writesAt([0, 0, 0, 0]), {}, undefined],
  ['another write that lags', 3, [...mails(2), INSERT], {}, COLD],
  ['another write that is done', 3, [...mails(3), INSERT], {}, undefined],
  ['a read', 3, writesAt([0], { name: 'SELECT a' }), {}, undefined],
  ['a write of the API', 3, writesAt([0], { from: 'api' }), {}, undefined],
  ['a long wait', 3, [INSERT], { waitedMs: 6_500 }, undefined],
  ['a known effect', 3, [INSERT], { effects: [{ id: 'other' }] }, undefined],
])('a worker with %s may be cold', ([, requests, calls, { waitedMs = 0, effects = [] }, text]) => {
  const ledger = makeLedger({ 'POST /a': ticks(requests, -10_000, 1) }, calls);
  expect(describeOpenWrites(ledger, { effects, minWaitMs: 0 }, { nowMs: 2_999, waitedMs, limitMs: 30_000 })).toBe(text);
});

// The backlog is proven by a write at 3,139 ms: the last request, the delay of the first job, and 3 s.
test.for([
  [3_138, 0, {}, true],
  [3_139, 0, {}, false],
  [3_138, 3_000, {}, false],
  [3_139, 0, { minWaitMs: 7_000 }, true],
  [3_138, 0, { effects: [{ id: 'other' }, { id: digestOf(callKey(INSERT)) }] }, false],
])('a slow write at %i ms is awaited %i ms later, with %j: %s', ([lastMs, silentMs, more, isOpen]) => {
  const ledger = makeLedger({ 'POST /a': ticks(40, 0, 1) }, writesAt([100, 1_100, 2_100, lastMs]));
  ledger.roles.connectedMs.set('worker', -9_000);
  expect(
    describeOpenWrites(
      ledger,
      { effects: [], minWaitMs: 0, ...more },
      { nowMs: lastMs + silentMs, waitedMs: 7_000, limitMs: 30_000 },
    ),
  ).toBe(isOpen ? 'worker has made 4 writes for 40 requests' : undefined);
});
