// Follows the statements of one connection, and finds the reply that commits each write.

import type { Clock } from '../../../runtime/clock.ts';
import { takeDecided, Transaction } from '../protocols/transaction.ts';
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
  readonly savepoint: number | undefined;
  /** Whether it is known to have added something that a repeat would add again. */
  isCumulative: boolean;
}

export class CommitTracker implements CallSink {
  /** The call that the decoder has begun last. */
  lastCall: PendingCall | undefined;
  readonly #clock: Clock;
  readonly #statements = new WeakMap<PendingCall, OpenStatement>();
  #isInTransaction = false;
  readonly #transaction = new Transaction();
  readonly #uncommitted: Write[] = [];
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
    const { error, endMs } = call;
    if (statement !== undefined) Object.assign(statement.record, { endMs, error });
    if (statement?.effect?.action === 'lock' && error !== undefined) statement.counters.timedOut++;
    this.#transaction.follow(call, this.#isInTransaction);
    // An error may take the earlier writes of its batch with it.
    if (error !== undefined) for (const write of this.#committed) write.isCumulative = false;
    else if (statement?.traits.write !== undefined) this.#addWrite(statement, call);
    const decided = call.fate === undefined ? [] : takeDecided(this.#uncommitted, call);
    if (call.fate === 'committed') for (const write of decided) this.#committed.push(write);
    if (!this.#isInTransaction) this.#cleared.clear();
  }

  #addWrite(statement: OpenStatement, { hasNoEffect = false, savepoint }: PendingCall): void {
    const { write, deletes, tables } = statement.traits;
    const isCumulative = write === 'cumulative' && !hasNoEffect && !this.#cleared.has(tables[0]);
    if (deletes) this.#cleared.add(tables[0]);
    if (this.#uncommitted.length < MAX_PENDING_CALLS) this.#uncommitted.push({ statement, savepoint, isCumulative });
  }
}
