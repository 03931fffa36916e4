// Forwards a connection, and asks for plans on it when the application no longer needs it: after the application has closed it,
// or when the application has no more work. Only such a connection is sure to be logged in, without our knowing a password.
//
// Invariant: once a question was sent, no request of the caller reaches the server, and no message of the server reaches the caller.

import type { Cancel, Clock } from '../../../runtime/clock.ts';
import type { Edge } from '../call-report.ts';
import type { Inlet } from '../faults/intercepted-connection.ts';
import type { Dialogue, PlanSource } from './dialogue.ts';
import type { PlanCollector, PlanSession } from './plan-collector.ts';

/** The part of a connection's tap that plans need. */
export interface PlanTap {
  readonly edge: Edge;
  readonly collector: PlanCollector;
  readonly clock: Clock;
  /** Decodes the traffic so far. Returns undefined unless the connection is an open one to a database that has plans. */
  findSource(): PlanSource | undefined;
  /** Whether the plans of the statements that are sent now are of interest. */
  isWanted(): boolean;
  /** Decodes bytes of the server that the caller does not get. */
  addResponse(bytes: Buffer): void;
}

export interface SessionEnds {
  /** The usual ways of the caller's bytes and of the server's. Both pass the tap. */
  readonly fromCaller: Inlet;
  readonly fromMember: Inlet;
  /** Writes to the server, past everything that reads or counts the caller's traffic. */
  readonly send: (bytes: Buffer) => void;
  /** False while bytes wait on one of the usual ways, which our questions would overtake. */
  readonly isClear: () => boolean;
}

/**
 * Limit for all questions on a closed connection, and otherwise for one. PostgreSQL's DROP DATABASE waits 5 s for the database's
 * sessions to end, and may come by a way that no link can delay.
 */
const MAX_ASKING_MS = 4_000;
const NO_BYTES = Buffer.alloc(0);

interface Step {
  /** The requests. Absent for a goodbye, and for the end of the connection. */
  readonly bytes?: Buffer;
  readonly act: () => void;
}

export class CallerSession implements PlanSession {
  readonly fromCaller: Inlet = {
    push: (bytes) => this.#readRequests(bytes),
    end: () => this.#enqueue({ act: () => this.#close(() => this.#ends.fromCaller.end()) }),
    abort: () => this.#enqueue({ act: () => this.#close(() => this.#ends.fromCaller.abort()) }),
  };
  readonly fromMember: Inlet = {
    push: (bytes) => (this.state === 'forwarding' ? this.#ends.fromMember.push(bytes) : this.#readResponse(bytes)),
    end: () => this.#lose(() => this.#ends.fromMember.end()),
    abort: () => this.#lose(() => this.#ends.fromMember.abort()),
  };
  readonly edge: Edge;
  state: PlanSession['state'] = 'forwarding';
  readonly #tap: PlanTap;
  readonly #ends: SessionEnds;
  /** The caller's actions that wait for the questions of this session or of others. */
  readonly #held: Step[] = [];
  /** Present once the session no longer forwards. */
  #taken: { readonly source: PlanSource; dialogue?: Dialogue<void> } | undefined;
  #replies: Buffer = NO_BYTES;
  #cancelLimit: Cancel | undefined;

  constructor(tap: PlanTap, ends: SessionEnds) {
    this.edge = tap.edge;
    this.#tap = tap;
    this.#ends = ends;
    tap.collector.sessions.add(this);
  }

  get login(): string | undefined {
    return (this.#taken?.source ?? this.#tap.findSource())?.login;
  }

  get isIdle(): boolean {
    return this.#tap.findSource()?.isIdle === true && this.#ends.isClear();
  }

  freeze(): void {
    const source = this.#tap.findSource();
    if (this.state !== 'forwarding' || source === undefined || !this.#ends.isClear()) return;
    this.#taken = { source };
    this.#startLimit();
    this.#become('frozen');
    if (this.isIdle) this.#ask(source, () => this.#startLimit());
  }

  resume(): void {
    while (this.#held[0] !== undefined && !this.#mustWait(this.#held[0])) this.#held.shift()?.act();
  }

  #enqueue(step: Step): void {
    if (this.#held.length > 0 || this.#mustWait(step)) this.#held.push(step);
    else step.act();
  }

  #mustWait({ bytes }: Pick<Step, 'bytes'>): boolean {
    if (this.state !== 'forwarding') return this.state !== 'over';
    return bytes !== undefined && this.#tap.collector.mustWait(this.edge, bytes);
  }

  #readRequests(bytes: Buffer): void {
    const source = this.#findSource();
    if (source === undefined && this.#held.length === 0 && !this.#mustWait({ bytes })) return this.#ends.fromCaller.push(bytes);
    // PHP closes its statements and its connection without waiting in between.
    const tail =
      source !== undefined && bytes.subarray(-source.goodbye.length).equals(source.goodbye) ? source.goodbye : NO_BYTES;
    const requests = bytes.subarray(0, bytes.length - tail.length);
    if (requests.length > 0) this.#enqueue({ bytes: requests, act: () => this.#forward(requests) });
    if (tail.length > 0) this.#enqueue({ act: () => this.#readGoodbye(tail) });
  }

  /** Returns undefined while no plans are wanted, because decoding each chunk at once would slow the traffic. */
  #findSource(): PlanSource | undefined {
    return this.#taken?.source ?? (this.#tap.collector.isListening ? this.#tap.findSource() : undefined);
  }

  #forward(bytes: Buffer): void {
    if (this.state !== 'forwarding') return;
    const { collector } = this.#tap;
    const source = this.#tap.isWanted() ? this.#findSource() : undefined;
    if (source === undefined) return this.#ends.fromCaller.push(bytes);
    source.onRequest = (request) => collector.add(this.edge, source.login, request);
    this.#ends.fromCaller.push(bytes);
    this.#tap.findSource();
    source.onRequest = undefined;
    collector.cutShortIfDue();
  }

  #readGoodbye(bytes: Buffer): void {
    // Only an idle session proves that these bytes are a message, and not the end of a value.
    if (this.state === 'forwarding' && !this.isIdle) this.#forward(bytes);
    else this.#close(() => this.#ends.fromCaller.push(bytes));
  }

  /** The caller learns that its connection is closed only after the questions, so the session is then really gone. */
  #close(passOn: () => void): void {
    const { collector } = this.#tap;
    const source = this.state === 'forwarding' && collector.sessions.has(this) ? this.#findSource() : undefined;
    if (source === undefined || !this.isIdle || !collector.wantsClosed(this)) {
      collector.sessions.delete(this);
      return passOn();
    }
    this.#held.unshift({ act: () => this.#close(passOn) });
    this.#startLimit();
    this.#ask(source, () => {});
  }

  /** The server has closed the connection. */
  #lose(passOn: () => void): void {
    if (this.state !== 'forwarding') this.#finish();
    this.#tap.collector.sessions.delete(this);
    passOn();
    for (const { act } of this.#held.splice(0)) act();
  }

  #ask(source: PlanSource, onAnswer: () => void): void {
    const dialogue = this.#talk(source, onAnswer);
    this.#taken = { source, dialogue };
    this.#continue(dialogue, NO_BYTES);
  }

  *#talk(source: PlanSource, onAnswer: () => void): Dialogue<void> {
    this.#become('releasing');
    yield* source.release();
    this.#become('asking');
    yield* this.#tap.collector.askAll(this, onAnswer);
  }

  #readResponse(bytes: Buffer): void {
    if (this.#taken === undefined || this.state === 'over') return;
    const { source, dialogue } = this.#taken;
    if (dialogue === undefined) {
      this.#tap.addResponse(bytes);
      if (this.isIdle) this.#ask(source, () => this.#startLimit());
      return;
    }
    this.#replies = Buffer.concat([this.#replies, bytes]);
    while (this.#taken.dialogue !== undefined) {
      const size = source.measure(this.#replies);
      if (size === undefined || size > this.#replies.length) return;
      const message = this.#replies.subarray(0, size);
      this.#replies = this.#replies.subarray(size);
      this.#continue(dialogue, message);
    }
  }

  #continue(dialogue: Dialogue<void>, message: Buffer): void {
    let step: IteratorResult<Buffer | undefined>;
    try {
      step = dialogue.next(message);
    } catch {
      // Another session may get the remaining plans.
      return this.#finish();
    }
    if (step.done === true) this.#finish();
    else if (step.value !== undefined) this.#ends.send(step.value);
  }

  #startLimit(): void {
    this.#cancelLimit?.();
    this.#cancelLimit = this.#tap.clock.schedule(MAX_ASKING_MS, () => this.#finish());
  }

  #finish(): void {
    this.#cancelLimit?.();
    this.#taken?.dialogue?.return();
    delete this.#taken?.dialogue;
    this.#become('over');
  }

  #become(state: PlanSession['state']): void {
    this.state = state;
    this.#tap.collector.follow(this);
  }
}
