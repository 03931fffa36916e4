import { expect, test } from 'vitest';
import { learnFromTotals } from '../../observe/ledger/learn-effects.ts';
import { INSERT, type Job, playJobs } from '../../observe/ledger/testing/jobs.ts';
import { describeOpenEffects, describeOpenWrites, type DrainPlan } from './drain.ts';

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
