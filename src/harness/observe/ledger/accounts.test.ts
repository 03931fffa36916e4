// How the ledger books single calls, transactions and totals.

import { expect, test } from 'vitest';
import { makeReport, repeat, requestAt } from '../calls/testing/builders.ts';
import { balanceEffects } from './balance.ts';
import { MAX_ACCOUNTS } from './ledger.ts';
import { isQueueRecord } from './queue-records.ts';
import { createReport, INSERT } from './testing/jobs.ts';
import { effectOf, makeLedger, writesAt } from './testing/timed-ledger.ts';
import { describeWrite, nameCall } from './write-traits.ts';

const book = (calls) =>
  makeLedger(
    { 'POST /a': [0] },
    calls.map((call) => ({ ...INSERT, ...call })),
  );
/** Returns the counts of the first account that are not 0. */
function countsOf({ accounts: [{ calls, rows, attempts, unanswered, unchanged, failed }] }) {
  return Object.fromEntries(
    Object.entries({
      calls: calls.total,
      rows: rows.total,
      undone: attempts.total - calls.total,
      unanswered,
      unchanged,
      failed,
    }).filter(([, count]) => count !== 0),
  );
}
const REDIS = { to: 'cache', protocol: 'redis', name: 'SET a:?' };
const open = { transaction: 1 };
const end = (fate, more) => ({ ...open, name: 'END', role: 'control', fate, ...more });
const ONE = { calls: 1, rows: 1 };

test.for([
  [[{ affectedRows: 3 }], { calls: 1, rows: 3 }],
  [[{ ...open, name: 'SELECT a', affectedRows: undefined, rows: 4 }], { calls: 1, rows: 4 }],
  [[{ ...REDIS, affectedRows: 0 }], ONE],
  [
    [{ affectedRows: 0 }, { error: '409' }, { error: '4090' }, { error: '1409' }, { error: 'closed' }],
    { unchanged: 2, failed: 2, unanswered: 1 },
  ],
  [[open, { ...open, error: 'closed' }], {}],
  [[{ ...open, error: '40001' }], { failed: 1 }],
  [[open, { transaction: 2 }], { unanswered: 1 }],
  [[open, end('committed', { connection: 2 })], {}],
  [[open, { ...open, affectedRows: 0 }, end('undone')], { failed: 2, undone: 1 }],
  [[open, end('undone', { error: '23505' })], { unchanged: 1 }],
  [
    [{ ...open, savepoint: 0 }, { ...open, savepoint: 1 }, end('undone', { savepoint: 1 }), end('committed', { savepoint: 0 })],
    { ...ONE, failed: 1, undone: 1 },
  ],
])('the calls %j', ([calls, expected]) => expect(countsOf(book(calls))).toEqual(expected));

test('a write counts at its commit', () => {
  expect(book([{ ...open, requestBytes: 300 }, open, end('committed', { endMs: 70 })])).toMatchObject({
    isApproximate: false,
    accounts: [{ samplesMs: [70, 70], maxBytes: 300, responseBytes: 20 }],
  });
  expect(book(repeat(51, () => ({}))).accounts[0].samplesMs).toHaveLength(50);
});

test.for([
  [
    { calls: 9, errors: 3, affectedRows: 21 },
    { calls: 6, rows: 21, unanswered: 2 },
  ],
  [
    { calls: 9, errors: 1, affectedRows: 3 },
    { calls: 3, rows: 3 },
  ],
  [
    { calls: 3, errors: 2 },
    { ...ONE, unanswered: 1 },
  ],
  [{ calls: 2, errors: 1 }, ONE],
])('a truncated report with the totals %j', ([total, expected]) => {
  const ledger = book([]);
  ledger.addReport(
    makeReport({
      calls: [
        { ...INSERT, ...open },
        { ...INSERT, error: '1', affectedRows: undefined },
      ],
      totals: [
        { ...INSERT, ...total },
        { ...INSERT, ...end(), calls: 5 },
      ],
      truncatedFromMs: 0,
    }),
    90,
  );
  expect(countsOf(ledger)).toEqual({ failed: 1, ...expected });
  expect(ledger).toMatchObject({
    isApproximate: true,
    accounts: [{ samplesMs: [0], sent: { total: total.calls, lastMs: total.calls > 2 ? 90 : 0 } }],
  });
});

test('calls and routes are limited, and a write beyond the limit is unsure', () => {
  const names = repeat(MAX_ACCOUNTS + 1, (at) => `GET k${at}`);
  const ledger = book(names.map((name) => ({ ...REDIS, name })));
  for (const name of names)
    ledger.addRequest(requestAt(0, 1, { name, outcome: name === names.at(-1) ? 'ok' : 'failed' }), 0, () => 'api');
  expect([ledger.accounts.length, ledger.routes.length, ledger.accepted]).toEqual([MAX_ACCOUNTS, MAX_ACCOUNTS, 1]);
  expect(balanceEffects([effectOf()], ledger)).toMatchObject([{ missing: 0, unsure: 1 }]);
});

test.for([
  [[95], {}, 0],
  [[94], {}, 1],
  [[115], {}, 0],
  [[116], {}, 1],
  [[150], { call: REDIS }, 0],
  [[151], { call: REDIS }, 1],
  [[105, 200], {}, 0],
  [[105, 200, 200], {}, 1],
  [[200], { outcome: 'abandoned' }, 0],
  [[], { setup: [50] }, 0],
  [[200], { setup: [100] }, 0],
])(
  'writes of the API at %j, around a request from 100 to 110 ms with %j',
  ([times, { call, outcome = 'ok', setup = [] }, count]) => {
    const ledger = makeLedger({}, writesAt(setup, { from: 'api' }));
    expect(ledger.listBackgroundWrites()).toEqual([]);
    ledger.addRequest(requestAt(40, 50, { outcome }), 60, () => 'api');
    ledger.addReport(createReport(writesAt(times, { from: 'api', ...call })), 0);
    ledger.addRequest(requestAt(900), 0, () => 'api');
    expect(ledger.listBackgroundWrites()).toHaveLength(count);
  },
);

test.for([
  [
    [
      { ...REDIS, to: 'queue' },
      { from: 'api', endMs: 99 },
    ],
    2,
  ],
  [[{ ...REDIS, to: 'queue' }, {}], 1],
  [[REDIS, {}], 2],
  [[{ to: 'queue' }, {}], 2],
])("a shared Redis holds a worker's results only if it has no others (%#)", ([calls, count]) => {
  expect(book(calls).listBackgroundWrites()).toHaveLength(count);
});

const toService = (isCumulative) => ({ store: 'service', target: '', isCumulative });
test.for([
  ['http', 'POST /mails', toService(true)],
  ['http', 'PUT /mails', toService(false)],
  ['http', 'DELETE /mails', toService(false)],
  ['http', 'GET /mails'],
  ['grpc', '/shop.Mail/Send', toService(true)],
  ['grpc', '(other)'],
  ...['SET a', 'HMSET a', 'PSETEX a', 'SADD a'].map((name) => [
    'redis',
    name,
    { store: 'redis', target: name, isCumulative: false },
  ]),
  ...['INCR a', 'HINCRBY a', 'DECRBY a', 'LPUSH a'].map((name) => [
    'redis',
    name,
    { store: 'redis', target: name, isCumulative: true },
  ]),
  ['redis', 'CONFIG SET a'],
  ['mysql', 'INSERT INTO a VALUES (?)', { store: 'sql', target: 'insert a', addsRows: true, isCumulative: true }],
  ['mysql', 'UPDATE a SET copy = ?', { store: 'sql', target: 'change a', addsRows: false, isCumulative: false }],
])('the traits of the %s call %s', ([protocol, name, traits]) => {
  expect(describeWrite({ protocol, name, kind: ['http', 'grpc'].includes(protocol) ? 'call' : 'statement' })).toEqual(traits);
});

test('an HTTP call is counted without its ids', () =>
  expect(nameCall({ protocol: 'http', name: 'PUT /mails/42' })).toBe('PUT /mails/{id}'));

const remove = { name: 'DELETE FROM jobs', affectedRows: 3 };
const poll = { name: 'SELECT id FROM jobs', affectedRows: 0, endMs: 501 };
test.for([
  [remove, true],
  [{ ...remove, affectedRows: 2 }, false],
  [{ ...remove, from: 'api' }, false],
  [{ ...remove, to: 'archive' }, false],
  [{ ...remove, name: 'DELETE FROM carts' }, false],
  [poll, true],
  [{ ...poll, endMs: 500 }, false],
  [{ ...poll, affectedRows: 1 }, false],
  [{ ...REDIS, to: 'db' }, false],
])("four updated rows beside %j are a queue's records: %s", ([other, expected]) => {
  const ledger = book([{ name: 'UPDATE jobs SET n = n + ?', affectedRows: 4 }, other]);
  expect(isQueueRecord(ledger.accounts[0], ledger)).toBe(expected);
});
