// Follows the statements of one connection, and finds the reply that commits each write.

import type { Clock } from '../../../runtime/clock.ts';
import type { Fate } from '../call-report.ts';
import { isSecondPhase, takeDecided, Transaction } from '../protocols/transaction.ts';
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
  /** The transaction that this connection has prepared last. Its commit is not seen if another connection sends it. */
  #prepared: { readonly id: string | undefined; readonly writes: readonly Write[] } | undefined;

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
    if (isSecondPhase(call)) return this.#finishPrepared(call);
    const { fate, ownFate } = call;
    // An error may take the earlier writes of its batch with it.
    if (error !== undefined) for (const write of this.#committed) write.isCumulative = false;
    if (ownFate !== undefined) this.#decide(fate, call);
    if (statement?.traits.write !== undefined && (error === undefined || ownFate !== undefined)) this.#addWrite(statement, call);
    this.#decide(ownFate ?? fate, call);
    if (!this.#isInTransaction) this.#cleared.clear();
  }

  #decide(fate: Fate | undefined, call: PendingCall): void {
    if (fate === undefined || fate === 'open') return;
    const writes = takeDecided(this.#uncommitted, call);
    if (fate === 'committed') for (const write of writes) this.#committed.push(write);
    if (fate === 'prepared') this.#prepared = { id: call.preparedId, writes };
  }

  #finishPrepared({ fate, preparedId }: PendingCall): void {
    if (this.#prepared === undefined || this.#prepared.id !== preparedId) return;
    if (fate === 'committed') for (const write of this.#prepared.writes) this.#committed.push(write);
    this.#prepared = undefined;
  }

  #addWrite(statement: OpenStatement, { hasNoEffect = false, savepoint }: PendingCall): void {
    const { write, deletes, tables } = statement.traits;
    const isCumulative = write === 'cumulative' && !hasNoEffect && !this.#cleared.has(tables[0]);
    if (deletes) this.#cleared.add(tables[0]);
    if (this.#uncommitted.length < MAX_PENDING_CALLS) this.#uncommitted.push({ statement, savepoint, isCumulative });
  }
}
