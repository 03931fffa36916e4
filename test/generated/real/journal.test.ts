import { expect, test } from 'vitest';
import type { Trial } from '../model/trial.ts';
import { makeJournal, type ServiceEvent, type SystemRecord } from './journal.ts';

const WRITE = { kind: 'write', table: 'carts', column: 'books', form: 'plain', conflict: 'no-clause' } as const;
const routes = [{ key: 'orders', address: 'plain', work: [WRITE] }] as const;
const TRIAL: Trial = {
  seed: 1,
  command: 'survey',
  application: { runtime: 'node', database: 'postgresql', load: 'flow', routes, timers: [], names: {} },
  changes: [],
};

const insert = (number: number) => `INSERT INTO "carts" ("books") VALUES ('orders-${number}')`;

function request(number: number, { statements = 1, isUndone = false } = {}): ServiceEvent[] {
  const task = { kind: 'request', route: 'orders', number, id: `orders-${number}`, attempt: String(number) } as const;
  return [
    { event: 'sent', task, text: insert(number), role: 'write', table: 'carts', isUndone },
    { event: 'ended', task, ms: 2, usage: { statements, rows: 0, calls: 0, cpuMs: 0, spentMs: {} } },
  ];
}

const STARTED = { event: 'started', side: 'head' } as const;
/** The second request came while the database was read. */
const RECORD: SystemRecord = {
  events: [STARTED, ...request(1), ...request(2)],
  eventsBefore: 3,
  log: ['BEGIN', insert(1), insert(2)],
  stored: { carts: ['orders-1'] },
};

test('a journal has the requests that ended before the database was read', () => {
  expect(makeJournal(TRIAL, RECORD)).toMatchObject({
    side: 'head',
    requests: [{ route: 'orders', number: 1, statements: 1 }],
    jobs: [],
  });
});

test.each<[string, Partial<SystemRecord>, RegExp]>([
  ['a statement that never arrived', { log: [] }, /log has .*orders-1.* 0 times/],
  ['a statement that nobody recorded', { log: [insert(1), insert(3)] }, /log has .*orders-3.* 1 times/],
  ['a lost row', { stored: { carts: [] } }, /data has "orders-1 in carts" 0 times/],
  ['a repeated row', { stored: { carts: ['orders-1', 'orders-1'] } }, /data has "orders-1 in carts" 2 times/],
  ['a row that was rolled back', { events: [STARTED, ...request(1, { isUndone: true }), ...request(2)] }, /data has .* 0 to 0/],
  ['a wrong count', { events: [STARTED, ...request(1, { statements: 2 })] }, /counted 2 statements, but sent 1/],
])('%s is an error', (_, changed, message) => {
  expect(() => makeJournal(TRIAL, { ...RECORD, ...changed })).toThrow(message);
});
