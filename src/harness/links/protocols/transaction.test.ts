import { expect, test } from 'vitest';
import { SqlLabels } from './sql-labels.ts';
import { takeDecided, Transaction } from './transaction.ts';
import { createPendingCall, type PendingCall } from './wire-protocol.ts';

/** Plays statements after a BEGIN, of which the last ends the transaction. W is a write, and an error follows a '!'. */
function listFates(protocol: 'postgresql' | 'mysql', script: string): string {
  const labels = new SqlLabels(protocol);
  const transaction = new Transaction();
  const open: PendingCall[] = [];
  const fates = new Map<PendingCall, string>();
  const statements = ['BEGIN', ...script.split(', ')];
  for (const [at, statement] of statements.entries()) {
    const [text, error] = statement.replace(/\bW\b/, 'INSERT INTO t VALUES (1)').split(' !');
    const call = createPendingCall(text === '(reset)' ? labels.control(text) : labels.statement(text, false), 0, 0);
    Object.assign(call, error === 'ROLLBACK' ? { hasNoEffect: true } : { error });
    transaction.follow(call, at < statements.length - 1 || error === 'closed');
    if (text.includes('INSERT')) {
      open.push(call);
      fates.set(call, 'open');
    }
    if (call.fate !== undefined) for (const write of takeDecided(open, call)) fates.set(write, call.fate);
  }
  return [...fates.values()].join(' ');
}

test.for([
  ['W, COMMIT', 'committed'],
  ['W, ROLLBACK', 'undone'],
  ['W, COMMIT !40001', 'undone'],
  ['W, SELECT x !42703, COMMIT !ROLLBACK', 'undone'],
  ['W, COMMIT !closed', 'unknown'],
  ['W, W !closed', 'undone undone'],
  ['W, SAVEPOINT a, W, ROLLBACK TO a, W, COMMIT', 'committed undone committed'],
  ['SAVEPOINT "s1_x1", W, SAVEPOINT "s1_x2", W, ROLLBACK TO SAVEPOINT "s1_x1", COMMIT', 'undone undone'],
  ['SAVEPOINT s_1, W, SAVEPOINT s_2, W, ROLLBACK WORK TO S_2, COMMIT', 'committed undone'],
  ['SAVEPOINT a, W, SAVEPOINT a, W, ROLLBACK TO a, COMMIT', 'committed undone'],
  ['SAVEPOINT a, W, SAVEPOINT a, W, RELEASE a, ROLLBACK TO a, COMMIT', 'undone undone'],
  ['W, SAVEPOINT a, W, ROLLBACK TO a, W, ROLLBACK TO a; RELEASE a, COMMIT', 'committed undone undone'],
  ['W; SAVEPOINT a, SAVEPOINT b; W, ROLLBACK TO a, COMMIT', 'committed undone'],
  ['SAVEPOINT a, W, RELEASE SAVEPOINT a, ROLLBACK', 'undone'],
  ['W, COMMIT AND CHAIN, W, ROLLBACK', 'committed undone'],
  ['W, BEGIN, ROLLBACK', 'undone'],
])('PostgreSQL: %s', ([script, fates]) => {
  expect(listFates('postgresql', script)).toBe(fates);
});

test.for([
  ['W, SELECT x !1054, COMMIT', 'committed'],
  ['W, SELECT x !1213, COMMIT', 'undone'],
  ['W, CREATE TABLE u (id int)', 'committed'],
  ['W, BEGIN, W, ROLLBACK', 'committed undone'],
  ['W, (reset)', 'undone'],
  ['W, SAVEPOINT `a`, W, ROLLBACK TO SAVEPOINT a, COMMIT', 'committed undone'],
])('MySQL: %s', ([script, fates]) => {
  expect(listFates('mysql', script)).toBe(fates);
});
