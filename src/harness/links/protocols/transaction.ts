// Follows the transactions of one connection, and marks each call that decides the fate of earlier writes.

import type { Fate, ObservedCall } from '../call-report.ts';
import { describeSql } from './sql-traits.ts';
import { cacheByText } from './text-cache.ts';
import { type CallLabel, MAX_PENDING_CALLS, type PendingCall } from './wire-protocol.ts';

interface Step {
  readonly action: Boundary | 'commit prepared' | 'rollback prepared' | 'savepoint' | 'release' | 'rollback to' | 'other';
  readonly savepoint?: string | undefined;
  readonly text: string;
}

type Boundary = 'begin' | 'commit' | 'rollback' | 'prepare';

/** The fate that each statement which ends a transaction gives to its writes. */
const ENDINGS: Partial<Record<Step['action'], Fate>> = { commit: 'committed', rollback: 'undone', prepare: 'prepared' };

/** Sources: the pages on these statements in the manuals of PostgreSQL and MySQL. The first match counts. */
const STATEMENTS: readonly (readonly [Step['action'], RegExp])[] = [
  ['begin', /^(?:begin(?! not atomic)|start transaction)\b/],
  ['prepare', /^prepare transaction\b(?! ?\(| as\b)/],
  ['commit prepared', /^commit prepared\b/],
  ['rollback prepared', /^rollback prepared\b/],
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
    return text === '' ? [] : [{ action, savepoint: pattern?.exec(text)?.[1], text }];
  }),
);

/** Returns how a control statement or command begins or ends a transaction. Undefined if it does neither. */
export function findBoundary({ role, protocol, name, sql = '' }: CallLabel): Boundary | undefined {
  if (role !== 'control') return undefined;
  if (protocol === 'redis') return name === 'EXEC' ? 'commit' : undefined;
  const action = readSteps(sql)[0]?.action;
  return action === 'begin' || action === 'commit' || action === 'rollback' || action === 'prepare' ? action : undefined;
}

/** Whether one of a call's statements ends a transaction. */
export function endsTransaction({ sql = '' }: CallLabel): boolean {
  return readSteps(sql).some(({ action }) => action in ENDINGS);
}

/** Whether a control statement commits, or does one phase of a commit. These wait for the disk. */
export function isCommit(label: CallLabel): boolean {
  const boundary = findBoundary(label);
  return boundary === 'commit' || boundary === 'prepare' || readSteps(label.sql ?? '')[0]?.action === 'commit prepared';
}

/** Whether a call outside a transaction may do more than commit its own writes, so that `Transaction` must follow it. */
export function mayDecideFate({ label, completedStatements, error }: PendingCall): boolean {
  return label.preparedId !== undefined || completedStatements > (error === undefined ? 1 : 0);
}

export class Transaction {
  /** The savepoints that can still be rolled back to, the oldest first. */
  #savepoints: { readonly name: string | undefined; readonly number: number }[] = [];
  #lastNumber = 0;
  /** After an error, PostgreSQL answers COMMIT and PREPARE TRANSACTION with a rollback. */
  #hasFailed = false;

  /** Sets the `savepoint` and the fates of a call that has ended. @param isOpen whether a transaction is open after it */
  follow(call: PendingCall, isOpen: boolean): void {
    call.savepoint = this.#lastNumber;
    const fate = call.label.protocol === 'redis' ? findRedisFate(call, isOpen) : this.#followSql(call, isOpen);
    this.#hasFailed = isOpen && call.error !== undefined;
    if (fate === undefined) return;
    call.fate = fate;
    if (fate === 'prepared' || call.ownFate === 'prepared') call.preparedId = call.label.preparedId;
    call.savepoint = this.#lastNumber = 0;
    this.#savepoints = [];
  }

  /** Returns the fate of the whole transaction, if this call ends it. */
  #followSql(call: PendingCall, isOpen: boolean): Fate | undefined {
    const { label, error, hasNoEffect } = call;
    const steps = readSteps(label.sql ?? '');
    const has = (action: Step['action']): boolean => steps.some((step) => step.action === action);
    if (steps.length === 1 && (has('commit prepared') || has('rollback prepared')))
      return followSecondPhase(call, has('commit prepared'));
    if (error === 'closed') return has('commit') || has('prepare') ? 'unknown' : 'undone';
    if (label.protocol === 'postgresql' && steps.length > 1 && endsTransaction(label))
      return this.#followScript(steps, call, isOpen);
    if (error !== undefined) return !isOpen || has('commit') || error === MYSQL_DEADLOCK ? 'undone' : undefined;
    if (has('rollback')) return 'undone';
    // One fate cannot say that only some of the writes are committed.
    if (has('commit') && has('rollback to')) return 'unknown';
    // PostgreSQL answers the COMMIT of a failed transaction with ROLLBACK.
    if (has('commit')) return hasNoEffect === true && label.role === 'control' ? 'undone' : 'committed';
    if (has('prepare')) return hasNoEffect === true ? 'undone' : 'prepared';
    // MySQL commits for statements such as CREATE TABLE. A reset of the connection is no statement, and commits nothing.
    if (!isOpen) return label.sql === undefined && label.role === 'control' ? 'undone' : 'committed';
    if (label.protocol === 'mysql' && steps.length === 1 && has('begin')) return 'committed';
    for (const step of steps) this.#followSavepoint(step, call);
    return undefined;
  }

  /**
   * Follows a simple query with several statements, which may end several transactions. Sets its `ownFate`, and returns the fate of
   * the writes before it. Source: "Multiple Statements in a Simple Query" in PostgreSQL's manual.
   */
  #followScript(steps: readonly Step[], call: PendingCall, isOpen: boolean): Fate | undefined {
    const completed = call.error === undefined ? steps : steps.slice(0, call.completedStatements);
    const parts: { hasWrite: boolean; isPartlyUndone: boolean; fate: Fate }[] = [];
    let part = { hasWrite: false, isPartlyUndone: false };
    for (const { action, text } of completed) {
      if (action === 'rollback to') part.isPartlyUndone = true;
      if (describeSql({ ...call.label, sql: text }).write !== undefined) part.hasWrite = true;
      const fate = ENDINGS[action];
      if (fate === undefined) continue;
      const isRefused = this.#hasFailed && parts.length === 0 && !part.isPartlyUndone;
      parts.push({ ...part, fate: isRefused ? 'undone' : fate });
      part = { hasWrite: false, isPartlyUndone: false };
    }
    // The query has failed before its first ending, and a rollback to a savepoint may still rescue the earlier writes.
    if (parts.length === 0 && isOpen && steps[completed.length]?.action !== 'commit') return undefined;
    parts.push({ ...part, fate: call.error !== undefined ? 'undone' : isOpen ? 'open' : 'committed' });
    // One fate cannot say that only some of the writes are committed.
    for (const each of parts) if (each.isPartlyUndone && each.fate !== 'undone') each.fate = 'unknown';
    const [ownFate, ...others] = new Set(parts.filter(({ hasWrite }) => hasWrite).map(({ fate }) => fate));
    // A failed call whose writes are undone needs no fate: its error says so, and also says why.
    if (others.length > 0) call.ownFate = 'unknown';
    else if (call.error === undefined || ownFate !== 'undone') call.ownFate = ownFate;
    return parts[0]?.fate;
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

/** Returns the fate of the prepared transaction that COMMIT PREPARED or ROLLBACK PREPARED names. After an error, it stays prepared. */
function followSecondPhase(call: PendingCall, commits: boolean): Fate | undefined {
  if (call.error !== undefined && call.error !== 'closed') return undefined;
  call.preparedId = call.label.preparedId;
  if (!commits) return 'undone';
  return call.error === undefined ? 'committed' : 'unknown';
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

/** Whether the `fate` of a call is that of the prepared transaction `preparedId`, and not that of the call's own transaction. */
export function isSecondPhase<Call extends Pick<ObservedCall, 'fate' | 'ownFate' | 'preparedId'>>(
  call: Call,
): call is Call & { readonly fate: Fate } {
  return call.preparedId !== undefined && call.fate !== undefined && call.fate !== 'prepared' && call.ownFate !== 'prepared';
}
