// Counts a cursor as one call: the statement that opened it gets the rows, the time and the error of each fetch.

import type { PendingCall } from '../../protocols/wire-protocol.ts';

/** Limit for the cursors of one connection. Beyond it, the oldest is reported, and its further fetches count by themselves. */
const MAX_CURSORS = 1_000;

export class OpenCursors {
  readonly #statements = new Map<string | undefined, PendingCall>();
  readonly #report: (call: PendingCall) => void;

  constructor(report: (call: PendingCall) => void) {
    this.#report = report;
  }

  /** Reports a call whose turn has ended, unless it belongs to a cursor that is still open. */
  add(call: PendingCall, isInTransaction: boolean): void {
    const { cursor } = call.label;
    if (cursor === undefined) return this.#report(call);
    const statement = this.#statements.get(cursor.id);
    if (cursor.action === 'fetch' && statement !== undefined) return addFetch(statement, call);
    if (call.error !== undefined || cursor.action === 'fetch') return this.#report(call);
    this.close(cursor.id);
    if (cursor.action === 'close' || (cursor.action === 'open' && !isInTransaction)) return this.#report(call);
    this.#statements.set(cursor.id, call);
    if (this.#statements.size > MAX_CURSORS) this.close(this.#statements.keys().next().value);
  }

  /** @param id Default: all cursors. */
  close(id?: string): void {
    for (const each of id === undefined ? this.#statements.keys() : [id]) {
      const statement = this.#statements.get(each);
      this.#statements.delete(each);
      if (statement !== undefined) this.#report(statement);
    }
  }

  endTransaction(): void {
    if (this.#statements.size === 0) return;
    for (const [id, { label }] of this.#statements) if (label.cursor?.action === 'open') this.close(id);
  }
}

function addFetch(statement: PendingCall, fetch: PendingCall): void {
  statement.endMs = (statement.endMs ?? statement.startMs) + (fetch.endMs ?? fetch.startMs) - fetch.startMs;
  statement.rows = (statement.rows ?? 0) + (fetch.rows ?? 0);
  statement.requestBytes += fetch.requestBytes;
  statement.responseBytes += fetch.responseBytes;
  statement.error ??= fetch.error;
}
