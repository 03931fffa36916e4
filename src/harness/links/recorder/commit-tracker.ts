// Follows the statements of one connection, and finds the reply that commits each write.

import type { Clock } from '../../../runtime/clock.ts';
import {
  type CallLabel,
  type CallSink,
  createPendingCall,
  MAX_PENDING_CALLS,
  type PendingCall,
} from '../protocols/wire-protocol.ts';
import type { OpenStatement } from './call-recorder.ts';

interface Write {
  readonly statement: OpenStatement;
  /** Whether it is known to have added something that a repeat would add again. */
  isCumulative: boolean;
}

export class CommitTracker implements CallSink {
  /** The call that the decoder has begun last. */
  lastCall: PendingCall | undefined;
  readonly #clock: Clock;
  readonly #statements = new WeakMap<PendingCall, OpenStatement>();
  #isInTransaction = false;
  #uncommitted: Write[] = [];
  /** The tables from which the transaction has deleted. Redis has the one table `undefined`. */
  readonly #cleared = new Set<string | undefined>();
  #committed: Write[] = [];

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  follow(call: PendingCall, statement: OpenStatement): void {
    this.#statements.set(call, statement);
  }

  /** Returns the writes that were committed since the last call. */
  takeCommitted(): OpenStatement[] {
    const writes = this.#committed.splice(0);
    for (const { statement, isCumulative } of writes) statement.record.isCumulative = isCumulative;
    return writes.map(({ statement }) => statement);
  }

  ready(): void {
    if (this.lastCall !== undefined) this.endTurn(this.lastCall);
  }

  begin(label: CallLabel, requestBytes: number): PendingCall {
    return (this.lastCall = createPendingCall(label, requestBytes, this.#clock.now()));
  }

  endTurn(call: PendingCall): void {
    call.endMs = this.#clock.now();
  }

  setTransaction(isOpen: boolean): void {
    this.#isInTransaction = isOpen;
  }

  report(call: PendingCall): void {
    const statement = this.#statements.get(call);
    const { error, endMs, hasNoEffect = false } = call;
    if (statement !== undefined) Object.assign(statement.record, { endMs, error });
    if (statement?.effect?.action === 'lock' && error !== undefined) statement.counters.timedOut++;
    const isWrite = statement?.traits.write !== undefined;
    // A call that is no statement, such as a reset of the connection, commits nothing.
    const isUndone = error !== undefined || (statement?.traits.rollsBack ?? !this.#isInTransaction) || (hasNoEffect && !isWrite);
    if (isUndone) this.#undo();
    else if (isWrite) this.#addWrite(statement, hasNoEffect);
    if (this.#isInTransaction) return;
    for (const write of this.#uncommitted.splice(0)) this.#committed.push(write);
    this.#cleared.clear();
  }

  #addWrite(statement: OpenStatement, hasNoEffect: boolean): void {
    const { write, deletes, tables } = statement.traits;
    const isCumulative = write === 'cumulative' && !hasNoEffect && !this.#cleared.has(tables[0]);
    if (deletes) this.#cleared.add(tables[0]);
    if (this.#uncommitted.length < MAX_PENDING_CALLS) this.#uncommitted.push({ statement, isCumulative });
  }

  /** A savepoint may keep some writes of an open transaction, and an error may take those of its batch with it. */
  #undo(): void {
    if (!this.#isInTransaction) this.#uncommitted = [];
    for (const write of [...this.#uncommitted, ...this.#committed]) write.isCumulative = false;
  }
}
