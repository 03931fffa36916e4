import { describe, expect, test } from 'vitest';
import { known } from '../../../runtime/assert.ts';
import type { ObservedCall } from '../../links/call-report.ts';
import type { RecordedCall } from '../../links/recorder/records.ts';
import { ledgerResult } from '../../result/parts/ledger.ts';
import { parseExpression } from '../../scenario/thresholds.ts';
import { balanceEffects } from './balance.ts';
import { CountSeries } from './count-series.ts';
import { learnFromTotals } from './learn-effects.ts';
import { learnFromSingles, type SingleRequest } from './learn-from-singles.ts';
import { findLedgerProblems, listLedgerNotes, observeDrainTime } from './ledger-findings.ts';
import { summariseLedger } from './ledger-result.ts';
import type { Ledger } from './ledger.ts';
import { indexRecordedWrites } from './recorded-writes.ts';
import { createReport, INSERT, type Job, playJobs } from './testing/jobs.ts';

const LATE_MS = 100_000;
const once: Job = () => [{}];
const learn = (job: Job) => learnFromTotals(playJobs(job), LATE_MS);
/** The first five jobs make these calls, and the others one INSERT. */
const disturb =
  (calls: Partial<ObservedCall>[]): Job =>
  (number) =>
    number < 5 ? calls : [{}];
const control = (name: string, fate: ObservedCall['fate'], error?: string) =>
  ({ name, role: 'control', transaction: 1, fate, error }) as const;

function summarise(job: Job, healthy = once) {
  const ledger = playJobs(job);
  const load = { startMs: 0, endMs: 4_000, closedMs: LATE_MS, hasFaults: false };
  return { ledger: ledgerResult.parse(summariseLedger(ledger, balanceEffects(learn(healthy), ledger), load)), faults: [] };
}

/** The last of the routes is the one that is measured. */
function single(writes: number, ...routes: string[]): SingleRequest {
  const ledger = playJobs(() => Array.from({ length: writes }, () => ({})), { routes, count: 1 });
  return { route: known(ledger.routes.at(-1), 'a route'), ledger };
}

/** Returns the causes of a write, if every `period`th iteration also sends POST /rare. */
function learnBesideRareRoute(period: number, job: Job): string[] {
  const ledger: Ledger = playJobs(job);
  for (let fromMs = 0; fromMs < 4_000; fromMs += 100 * period)
    ledger.addRequest(
      { load: 'users', operation: '', name: 'POST /rare', fromMs, toMs: fromMs + 10, outcome: 'ok' },
      0,
      () => 'api',
    );
  return learnFromTotals(ledger, LATE_MS).flatMap(({ causes }) => causes.map(({ name, times }) => `${times} ${name}`));
}

describe('learning', () => {
  test.for<[string, Job, number[]]>([
    ['one write', once, [1]],
    ['three writes', () => [{}, {}, {}], [3]],
    ['the rows of a batch', (number) => (number % 8 === 7 ? [{ affectedRows: 8 }] : []), [1]],
    ['a write of the API after its response', () => [{ from: 'api' }], [1]],
    ["a write beside its queue's records", () => [{}, { to: 'queue', protocol: 'redis', name: 'HSET job:?' }], [1]],
    ['a write within the request', (number) => [{ from: 'api', endMs: 100 * number + 5 }], []],
    ['an empty poll', () => [{ name: 'UPDATE jobs SET taken = ?', affectedRows: 0 }], []],
    ['a debounced write', (number) => (number % 3 === 0 ? [{}] : []), []],
    ['a write that some jobs roll back', disturb([{ transaction: 1 }, control('ROLLBACK', 'undone')]), [1]],
    ['a read', () => [{ name: 'SELECT * FROM orders' }], []],
  ])('%s', ([, job, times]) => {
    expect(learn(job).map(({ causes }) => causes[0]?.times)).toEqual(times);
  });

  test('a write that has not stopped is no effect, although its count fits', () => {
    expect(learnFromTotals(playJobs(once), 4_000)).toEqual([]);
  });

  test.for([
    [-2_000, [true]],
    [-100, []],
  ] as const)('a write that goes on is a backlog only if the worker was idle first: %s', ([connectedMs, assumed]) => {
    const ledger = playJobs((number) => (number < 32 ? [{ endMs: 250 * (number + 1) }] : []));
    ledger.roles.connectedMs.set('worker', connectedMs);
    expect(learnFromTotals(ledger, 8_000).map(({ isAssumed }) => isAssumed)).toEqual(assumed);
  });

  test('only single requests tell two routes with equal counts apart', () => {
    const routes = ['POST /orders', 'POST /carts'];
    expect(learnFromTotals(playJobs(once, { routes }), LATE_MS)).toMatchObject([{ isShared: true }]);
    const play = (...counts: number[]) => learnFromSingles(counts.map((writes, at) => single(writes, routes[at % 2] as string)));
    expect(play(2, 0, 2, 0)).toMatchObject([{ causes: [{ name: 'POST /orders', times: 2 }] }]);
    expect(play(1, 0, 0, 1)).toEqual([]);
  });

  test('the jobs of measured routes are subtracted from those of a rare route, which must be seen twice', () => {
    const singles = [single(1, 'POST /a'), single(1, 'POST /a'), single(3, 'POST /a', 'POST /rare'), single(2, 'POST /rare')];
    expect(learnFromSingles(singles)).toMatchObject([{ causes: [{ times: 1 }, { name: 'POST /rare', times: 2 }] }]);
    expect(learnFromSingles(singles.slice(0, 3))).toEqual([]);
  });

  const undone = [{ transaction: 1 }, control('ROLLBACK', 'undone')];
  test.for<[string, number, Job, string[]]>([
    ['the commits fit the other route', 2, (number) => (number % 2 === 0 ? [{}] : undone), ['1 POST /orders']],
    [
      'both routes make it, and the commits fit one',
      2,
      (number) => (number % 2 === 0 ? [{}, ...undone] : [{}]),
      ['1 POST /orders', '1 POST /rare'],
    ],
    ['each job rolls back and tries again', 3, () => [...undone, {}], ['1 POST /orders']],
    ['four writes follow four requests', 10, (number) => (number % 10 === 0 ? [{}] : []), ['1 POST /rare']],
    ['four writes precede their requests', 10, (number) => (number < 4 ? [{}] : []), []],
    ['four writes come at the end', 10, (number) => (number >= 36 ? [{}] : []), []],
  ])('the cause if %s', ([, period, job, causes]) => expect(learnBesideRareRoute(period, job).sort()).toEqual(causes));
});

describe('the balance', () => {
  const count = { name: 'UPDATE jobs SET attempts = attempts + ?' };
  const push = { protocol: 'redis', to: 'queue', name: 'RPUSH receipts' };
  const poll = { name: 'SELECT id FROM jobs', affectedRows: undefined, rows: 0 };
  test.for<[string, Partial<ObservedCall>, Partial<ObservedCall>[], number]>([
    ['an INSERT with a conflict clause', { name: `${INSERT.name} ON CONFLICT DO NOTHING` }, [], 5],
    ['an INSERT into a table of executions', { name: 'INSERT INTO executions VALUES (?)' }, [], 5],
    ['a lease that is deleted again', {}, [{ name: 'DELETE FROM receipts' }], 0],
    ['a counter', count, [], 5],
    ['a counter in a table that jobs look up', count, [poll], 5],
    ['a counter in a table that is polled', count, [{ ...poll, endMs: 9_000 }], 0],
    ['a counter in a table that hands out jobs', count, [{ name: 'SELECT id FROM jobs FOR UPDATE SKIP LOCKED' }], 0],
    ['an INSERT into a table that is polled', {}, [{ ...poll, name: 'SELECT id FROM receipts', endMs: 9_000 }], 5],
    ['a list in a shared Redis', push, [], 5],
    ['a list in a Redis that hands out jobs', push, [{ ...push, name: 'LPOP jobs' }], 0],
  ])('five repeats of %s', ([, write, others, twice]) => {
    const ledger = playJobs((number) => [write, ...(number < 5 ? [write] : []), ...others]);
    const totals = others.map((call) => ({ ...INSERT, ...call, calls: 1, errors: 0, totalMs: 0, minMs: 0, maxMs: 0 }));
    ledger.addReport({ ...createReport([]), totals }, 4_000);
    const effects = learn(() => [write]).map((each) => ({ ...each, isDistinct: true }));
    const recorded = { committed: 45, distinct: 40, added: 45, repeats: 5 };
    expect(balanceEffects(effects, ledger, () => recorded)).toMatchObject([{ twice, surplus: 5 - twice }]);
  });

  test.for<[string, Partial<ObservedCall>[], object]>([
    ['dropped jobs', [], { missing: 5 }],
    ['refused writes', [{ error: '25006' }], { missing: 5 }],
    ['retried writes', [{ error: '25006' }, {}], {}],
    ['a commit', [{ transaction: 1 }, control('COMMIT', 'committed')], {}],
    ['a rollback', [{ transaction: 1 }, control('ROLLBACK', 'undone')], { missing: 5 }],
    ['a commit without a response', [{ transaction: 1 }, control('COMMIT', 'unknown', 'closed')], { unsure: 5 }],
    ['a retry that meets the unique key', [{ error: 'closed' }, { error: '23505' }], {}],
    ['another statement on the table', [{ name: 'INSERT INTO receipts (id, late) VALUES (?)' }], { unsure: 5 }],
    ['jobs whose rows exist already', [{ affectedRows: 0 }], { unsure: 5 }],
    ['a repeat that adds a row', [{}, {}], { twice: 5 }],
    ['a repeat that adds none', [{}, { affectedRows: 0 }], {}],
  ])('%s', ([, calls, counts]) => {
    expect(balanceEffects(learn(once), playJobs(disturb(calls)))).toMatchObject([
      { expected: 40, missing: 0, unsure: 0, twice: 0, ...counts },
    ]);
  });

  test('another statement on the table hides no loss if the finished jobs have made it too', () => {
    const other = { name: 'INSERT INTO receipts (id, late) VALUES (?)' };
    const balance = (job: Job) => balanceEffects(learn(once), playJobs(job));
    expect(balance((number) => (number < 5 ? [] : [{}, other]))).toMatchObject([{ missing: 5 }]);
    expect(balance((number) => (number < 20 ? [other] : [{}]))).toMatchObject([{ missing: 0, unsure: 20 }]);
  });

  test('the jobs of failed requests are no repeats', () => {
    expect(balanceEffects(learn(once), playJobs(once, { failed: 5 }))).toMatchObject([
      { expected: 35, done: 40, twice: 0, surplus: 0 },
    ]);
  });

  test('a log that has a row for each start of a job is no repeat', () => {
    const log = { name: 'INSERT INTO job_log VALUES (?)' };
    const balances = balanceEffects(
      learn(() => [log, {}]),
      playJobs(() => [log, log, {}]),
    );
    expect(balances).toMatchObject([{ twice: 0, surplus: 40 }, { twice: 0 }]);
  });

  test.for([
    [false, 5],
    [true, 0],
  ] as const)('repeated POSTs, with a key: %s', ([hasKey, twice]) => {
    const post = { protocol: 'http', kind: 'call', name: 'POST /mails' } as const;
    const ledger = playJobs((number) => (number < 5 ? [post, post] : [post]));
    const calls = Array.from({ length: 45 }, (_, at): RecordedCall => {
      const digest = String(at % 40);
      return {
        from: 'worker',
        to: 'db',
        protocol: 'http1',
        route: post.name,
        startMs: at,
        status: 200,
        isWrite: true,
        digest,
        ...(hasKey && { keyDigest: digest }),
      };
    });
    const effects = learn(() => [post]).map((each) => ({ ...each, isDistinct: true }));
    expect(balanceEffects(effects, ledger, indexRecordedWrites({ calls, nowMs: 0 }, ledger, 0))).toMatchObject([
      { twice, surplus: 0 },
    ]);
  });

  test('calls beyond the limit of a report are counted by their totals', () => {
    const ledger = playJobs(() => []);
    const totals = [{ ...INSERT, calls: 40, affectedRows: 40, errors: 0, totalMs: 0, minMs: 0, maxMs: 0 }];
    ledger.addReport({ ...createReport([INSERT]), totals, truncatedFromMs: 0 }, 4_000);
    expect(balanceEffects(learn(once), ledger)).toMatchObject([{ done: 40 }]);
  });
});

describe('a run', () => {
  test.for<[string, (number: number) => number, string[]]>([
    ['a slow worker', (number) => 250 * (number + 1), ['Growing backlog in worker: accepts 10 a second, finishes 4']],
    ['a fixed delay', (number) => 100 * number + 3_000, []],
    ['a rare poll', (number) => 3_000 * Math.ceil(number / 30) + 50, []],
    ['one stall', (number) => (number < 25 ? 100 * number + 50 : 7_000), []],
  ])('%s', ([, endOf, headlines]) => {
    expect(findLedgerProblems(summarise((number) => [{ endMs: endOf(number) }])).map(({ headline }) => headline)).toEqual(
      headlines,
    );
  });

  test('missing work is a finding beside an error, and otherwise a note', () => {
    const [failing, quiet] = [summarise(disturb([{ error: '40P01' }])), summarise(disturb([]))];
    expect(findLedgerProblems(failing)).toMatchObject([{ kind: 'unfinished-work' }]);
    expect(findLedgerProblems(quiet)).toEqual([]);
    expect(listLedgerNotes(quiet).join()).toMatch(/5 of 40 writes.*debounced.*verify/);
  });

  test('a job with one of its two writes is half done', () => {
    const mark = { name: 'UPDATE orders SET sent = ?' };
    const run = summarise(
      (number) => [{}, number < 5 ? { ...mark, error: '40P01' } : mark],
      () => [{}, mark],
    );
    expect(findLedgerProblems(run)[0]?.evidence.join()).toContain('half done: `INSERT INTO receipts');
  });

  test('unfinished work can miss a threshold on the time to drain, but never meet it', () => {
    const observe = (job: Job, text: string) =>
      observeDrainTime(summarise(job).ledger, parseExpression(text, 'drain_time')).observed;
    expect(observe((number) => [{ endMs: 250 * (number + 1) }], 'max<5s')).toBe(6_000);
    expect([observe(disturb([]), 'max<5s'), observe(disturb([]), 'max<5m')]).toEqual([96_000, undefined]);
    const other = { name: 'INSERT INTO mails VALUES (?)', transaction: 1 };
    const withOther = (fate: 'committed' | 'undone') =>
      disturb([{}, other, control('COMMIT', 'committed'), other, control('END', fate)]);
    expect([observe(withOther('committed'), 'max<5s'), observe(withOther('undone'), 'max<5s')]).toEqual([0, undefined]);
  });
});

test('a long series keeps its total, and its course within a percent', () => {
  const series = new CountSeries();
  for (let atMs = 0; atMs < 100_000; atMs++) series.add(atMs);
  expect(series.total).toBe(100_000);
  expect(series.totalAt(50_000) / 50_000).toBeCloseTo(1, 2);
});
