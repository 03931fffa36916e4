// Without BEGIN, the statements of a pipeline up to its Sync are one transaction, so an error undoes the earlier ones. This file
// holds their writes back until their fate is known. Source: "Pipelining" in PostgreSQL's manual.

import type { Fate } from '../../call-report.ts';
import { describeSql } from '../sql-traits.ts';
import { endsTransaction, findBoundary } from '../transaction.ts';
import { type CallSink, MAX_PENDING_CALLS, type PendingCall } from '../wire-protocol.ts';

export class ImplicitTransaction {
  readonly #sink: CallSink;
  readonly #writes: PendingCall[] = [];
  #isAfterBegin = false;
  #hasFailed = false;

  constructor(sink: CallSink) {
    this.#sink = sink;
  }

  /** Reports a call that has ended before its Sync, or holds it back if it is a write that may still be undone. */
  report(call: PendingCall): void {
    if (this.#isAfterBegin || call.error !== undefined || describeSql(call.label).write === undefined)
      return this.#sink.report(call);
    if (this.#writes.push(call) === MAX_PENDING_CALLS) this.#release(undefined);
  }

  /** Notes an error. @param commitError its code, if the commit has failed and no other call gets that error */
  fail(commitError: string | undefined): void {
    this.#hasFailed = true;
    const last = this.#writes.at(-1);
    if (last !== undefined) last.error ??= commitError;
  }

  /**
   * Reports the writes, and passes on whether an explicit transaction is open.
   * @param call the last call before ReadyForQuery, or one that begins or ends a transaction
   */
  end(isOpen: boolean, call: PendingCall | undefined): void {
    if (this.#writes.length > 0) this.#settle(isOpen, call);
    this.#hasFailed = false;
    this.#isAfterBegin = isOpen;
    this.#sink.setTransaction(isOpen, call);
  }

  /** The connection has ended. @param isWaiting whether the server may still have got a request that commits */
  close(isWaiting: boolean): void {
    this.#release(isWaiting && !this.#hasFailed ? 'unknown' : 'undone');
  }

  #settle(isOpen: boolean, call: PendingCall | undefined): void {
    if (this.#hasFailed) return this.#release('undone');
    // Without BEGIN, PostgreSQL 15 answers PREPARE TRANSACTION with ROLLBACK, but commits the writes.
    if (call?.hasNoEffect === true && call.completedStatements < 2 && findBoundary(call.label) === 'prepare')
      return this.#release(undefined);
    // BEGIN takes the earlier writes into its transaction. COMMIT and ROLLBACK decide their fate even without a BEGIN.
    if (isOpen || (call !== undefined && endsTransaction(call.label))) {
      for (const write of this.#writes) this.#sink.setTransaction(true, write);
      return this.#release(undefined);
    }
    this.#release(call?.error === undefined ? undefined : 'undone');
  }

  #release(ownFate: Fate | undefined): void {
    for (const write of this.#writes.splice(0)) {
      if (write.error === undefined) write.ownFate = ownFate;
      this.#sink.report(write);
    }
  }
}
