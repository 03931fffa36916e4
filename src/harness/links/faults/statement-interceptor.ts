// Reads a connection to a database, and carries out the faults on its statements. The decoder sees what the caller sees.

import type { Cancel } from '../../../runtime/clock.ts';
import type { DatabaseProtocol, Interceptor, StatementEffect } from '../protocols/interceptor.ts';
import { type CallDecoder, type PendingCall, StopReading } from '../protocols/wire-protocol.ts';
import type { Inlet, Reader, ReaderContext } from './reader.ts';
import type { RequestEffect } from './request-rule.ts';
import { CommitTracker } from '../recorder/commit-tracker.ts';
import { markFault } from '../recorder/statement-recorder.ts';

/** A silence polls its rule at this interval. */
const POLL_MS = 100;

export class DatabaseReader implements Reader {
  readonly fromCaller: Inlet;
  readonly fromMember: Inlet;
  readonly #context: ReaderContext;
  readonly #database: DatabaseProtocol;
  readonly #tracker: CommitTracker;
  readonly #decoder: CallDecoder;
  readonly #interceptor: Interceptor;
  readonly #connection: number;
  #isReading = true;
  /** 'silent': a reply was lost, so the caller gets nothing more. */
  #state: 'open' | 'silent' | 'closed' = 'open';
  /** Whether a fault has changed any request. */
  #isChanged = false;
  #cancelPoll: Cancel | undefined;

  /** @param greeting the member's first bytes, which the caller has got already */
  constructor(context: ReaderContext, database: DatabaseProtocol, greeting: Buffer) {
    const { clock, recorder, toMember, toCaller } = context;
    this.#context = context;
    this.#database = database;
    this.#connection = recorder.statements.open();
    this.#tracker = new CommitTracker(clock);
    this.#decoder = database.createDecoder(this.#tracker);
    this.#interceptor = database.createInterceptor(
      {
        clock,
        decode: (message) => this.#decodeRequest(message),
        execute: (call, values) => this.#execute(call, values),
        toMember: (bytes) => (bytes.length > 0 && this.#state !== 'closed' ? toMember.push(bytes) : undefined),
        toCaller: (bytes, isSettled) => this.#respond(bytes, isSettled),
      },
      greeting,
    );
    this.fromCaller = this.#createInlet('fromCaller', toMember);
    this.fromMember = this.#createInlet('fromMember', toCaller);
    if (greeting.length > 0) this.#whileReadable(() => this.#decoder.fromMember(greeting));
  }

  close(): void {
    this.#state = 'closed';
    this.#cancelPoll?.();
  }

  #createInlet(side: 'fromCaller' | 'fromMember', onward: Inlet): Inlet {
    const close = (how: 'end' | 'abort') => (): void => {
      if (this.#state === 'open') onward[how]();
      else if (side === 'fromCaller') this.#hangUp();
    };
    const push = (bytes: Buffer): void => {
      if (this.#state === 'closed') return;
      if (!this.#isReading) return onward.push(bytes);
      if (this.#whileReadable(() => this.#interceptor[side](bytes))) return;
      // The responses to a changed request would reach the caller as they are.
      if (this.#isChanged || this.#state === 'silent') this.#hangUp();
      else this.#interceptor.release();
    };
    return { push, end: close('end'), abort: close('abort') };
  }

  /** Returns whether the connection is still read. Even a bug in a decoder must not end the process that carries the traffic. */
  #whileReadable(read: () => void): boolean {
    try {
      if (this.#isReading) read();
    } catch (error) {
      this.#isReading = false;
      if (error instanceof StopReading && error.reason === 'tls') this.#context.recorder.noteProtocol('tls');
    }
    return this.#isReading;
  }

  #decodeRequest(message: Buffer): PendingCall | undefined {
    const earlier = this.#tracker.lastCall;
    this.#context.recorder.statements.addMessage(message);
    this.#decoder.fromCaller(message);
    return this.#tracker.lastCall === earlier ? undefined : this.#tracker.lastCall;
  }

  #execute(call: PendingCall, values: Buffer): StatementEffect | undefined {
    const { label } = call;
    const statement = this.#context.recorder.statements.begin(label, this.#database.describe(label), values, this.#connection);
    this.#tracker.follow(call, statement);
    this.#isChanged ||= statement.effect !== undefined;
    return statement.effect;
  }

  #respond(bytes: Buffer, isSettled: boolean): void {
    if (bytes.length === 0) return;
    const { recorder, toCaller } = this.#context;
    const writes = this.#whileReadable(() => this.#decoder.fromMember(bytes)) && isSettled ? this.#tracker.takeCommitted() : [];
    if (this.#state === 'open') {
      const loss = writes.length === 0 ? undefined : recorder.drawLostReply(writes.map(({ record }) => record.name));
      if (loss === undefined) return toCaller.push(bytes);
      this.#loseReply(loss);
    }
    for (const write of writes) markFault(write, 'lost');
  }

  /** In the mode 'timeout', the reset waits until the fault ends. */
  #loseReply(effect: RequestEffect): void {
    const { recorder, clock } = this.#context;
    if (effect.action !== 'lose' || effect.mode === 'reset' || !recorder.isInForce(effect)) return this.#hangUp();
    this.#state = 'silent';
    this.#cancelPoll = clock.schedule(POLL_MS, () => this.#loseReply(effect));
  }

  #hangUp(): void {
    if (this.#state === 'closed') return;
    this.close();
    this.#context.toMember.end();
    this.#context.toCaller.abort();
  }
}
