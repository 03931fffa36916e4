// Follows the transactions of one connection, and marks each call that decides the fate of earlier writes.

import type { Fate } from '../call-report.ts';
import { cacheByText } from './text-cache.ts';
import { type CallLabel, MAX_PENDING_CALLS, type PendingCall } from './wire-protocol.ts';

interface Step {
  readonly action: 'begin' | 'commit' | 'rollback' | 'savepoint' | 'release' | 'rollback to' | 'other';
  readonly savepoint?: string | undefined;
}

/** Sources: the pages on these statements in the manuals of PostgreSQL and MySQL. The first match counts. */
const STATEMENTS: readonly (readonly [Step['action'], RegExp])[] = [
  ['begin', /^(?:begin(?! not atomic)|start transaction)\b/],
  ['commit', /^(?:commit|end)\b/],
  ['rollback to', /^rollback(?: work| transaction)? to (?:savepoint )?(.+)/],
  ['rollback', /^(?:rollback|abort)\b/],
  ['savepoint', /^savepoint (.+)/],
  ['release', /^release (?:savepoint )?(.+)/],
];
/** MySQL rolls the whole transaction back for a deadlock, and its error has no state of the transaction. */
const MYSQL_DEADLOCK = '1213';

const readSteps = cacheByText((sql): readonly Step[] =>
  sql.split(';').flatMap((statement): Step[] => {
    const text = statement
      .toLowerCase()
      .replaceAll(/[\s"`]+/g, ' ')
      .trim();
    const [action = 'other', pattern] = STATEMENTS.find(([, each]) => each.test(text)) ?? [];
    return text === '' ? [] : [{ action, savepoint: pattern?.exec(text)?.[1] }];
  }),
);

/** Returns how a control statement or command begins or ends a transaction. Undefined if it does neither. */
export function findBoundary({ role, protocol, name, sql = '' }: CallLabel): 'begin' | 'commit' | 'rollback' | undefined {
  if (role !== 'control') return undefined;
  if (protocol === 'redis') return name === 'EXEC' ? 'commit' : undefined;
  const action = readSteps(sql)[0]?.action;
  return action === 'begin' || action === 'commit' || action === 'rollback' ? action : undefined;
}

export class Transaction {
  /** The savepoints that can still be rolled back to, the oldest first. */
  #savepoints: { readonly name: string | undefined; readonly number: number }[] = [];
  #lastNumber = 0;

  /** Sets the `savepoint` and the `fate` of a call that has ended. @param isOpen whether a transaction is open after it */
  follow(call: PendingCall, isOpen: boolean): void {
    call.savepoint = this.#lastNumber;
    const fate = call.label.protocol === 'redis' ? findRedisFate(call, isOpen) : this.#followSql(call, isOpen);
    if (fate === undefined) return;
    call.fate = fate;
    call.savepoint = this.#lastNumber = 0;
    this.#savepoints = [];
  }

  /** Returns the fate of the whole transaction, if this call ends it. */
  #followSql(call: PendingCall, isOpen: boolean): Fate | undefined {
    const { label, error, hasNoEffect } = call;
    const steps = readSteps(label.sql ?? '');
    const has = (action: Step['action']): boolean => steps.some((step) => step.action === action);
    if (error === 'closed') return has('commit') ? 'unknown' : 'undone';
    if (error !== undefined) return !isOpen || has('commit') || error === MYSQL_DEADLOCK ? 'undone' : undefined;
    if (has('rollback')) return 'undone';
    // One fate cannot say that only some of the writes are committed.
    if (has('commit') && has('rollback to')) return 'unknown';
    // PostgreSQL answers the COMMIT of a failed transaction with ROLLBACK.
    if (has('commit')) return hasNoEffect === true && label.role === 'control' ? 'undone' : 'committed';
    // MySQL commits for statements such as CREATE TABLE. A reset of the connection is no statement, and commits nothing.
    if (!isOpen) return label.sql === undefined && label.role === 'control' ? 'undone' : 'committed';
    if (label.protocol === 'mysql' && steps.length === 1 && has('begin')) return 'committed';
    for (const step of steps) this.#followSavepoint(step, call);
    return undefined;
  }

  #followSavepoint({ action, savepoint: name }: Step, call: PendingCall): void {
    if (action === 'other' && call.fate === undefined) call.savepoint = this.#lastNumber;
    if (action === 'savepoint' && this.#savepoints.push({ name, number: ++this.#lastNumber }) > MAX_PENDING_CALLS)
      this.#savepoints.splice(0, MAX_PENDING_CALLS / 2);
    if (action !== 'release' && action !== 'rollback to') return;
    const at = this.#savepoints.findLastIndex((each) => each.name === name);
    const found = this.#savepoints[at];
    if (found !== undefined) this.#savepoints.length = action === 'release' ? at : at + 1;
    if (action === 'release') return;
    call.fate = found === undefined ? 'unknown' : 'undone';
    call.savepoint = found?.number ?? 0;
  }
}

/** The commands of a transaction are reported just before the call that ends it. */
function findRedisFate({ label, error, hasNoEffect }: PendingCall, isOpen: boolean): Fate | undefined {
  if (error === 'closed') return 'unknown';
  if (isOpen) return undefined;
  const isDiscarded = label.name === 'DISCARD' || label.name === 'RESET' || (label.name === 'EXEC' && hasNoEffect === true);
  return error !== undefined || isDiscarded ? 'undone' : 'committed';
}

interface InTransaction {
  readonly savepoint?: number | undefined;
}

/** Removes and returns the writes whose fate a call decides. @param open those of its transaction, in their order */
export function takeDecided<Write extends InTransaction>(open: Write[], { savepoint = 0 }: InTransaction): Write[] {
  return open.splice(open.findLastIndex((write) => (write.savepoint ?? 0) < savepoint) + 1);
}
