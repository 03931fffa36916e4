import type { Cancel, Clock } from '../../runtime/clock.ts';
import type { ReplyTo } from './actor.ts';
import { AskTimeoutError } from './errors.ts';
import type { DeadLetterReason } from './events.ts';

export interface AskHost {
  readonly clock: Clock;
  deadLetter(reason: DeadLetterReason, message: unknown): void;
}

/**
 * An ask settles once, by reply, failure or deadline, and then has no timer left. If the deadline
 * passes before the handler begins, the handler never gets the message.
 */
export class Ask<M, R> implements ReplyTo<R> {
  readonly promise: Promise<R>;
  readonly #actorId: string;
  readonly #host: AskHost;
  #resolve!: (reply: R) => void;
  #reject!: (error: Error) => void;
  #state: 'open' | 'answered' | 'failed' = 'open';
  #begun = false;
  #expired = false;
  #cancelTimer: Cancel | undefined;

  constructor(actorId: string, host: AskHost) {
    this.#actorId = actorId;
    this.#host = host;
    this.promise = new Promise<R>((resolve, reject) => {
      this.#resolve = resolve;
      this.#reject = reject;
    });
  }

  /** Whether the deadline passed before the handler began. The message is then a dead letter. */
  get expired(): boolean {
    return this.#expired;
  }

  /** Starts the deadline, unless the ask is settled. */
  arm(message: M, timeoutMs: number): void {
    if (this.#state === 'open') this.#cancelTimer = this.#host.clock.schedule(timeoutMs, () => this.#expire(message, timeoutMs));
  }

  /** Marks the message as handled. Returns false if it expired and must not be handled. */
  begin(): boolean {
    this.#begun = !this.#expired;
    return this.#begun;
  }

  // Arrow functions, so that handlers can pass them on: `work.then(replyTo.tell, replyTo.fail)`.
  readonly tell = (reply: R): void => {
    if (this.#close('answered', reply)) this.#resolve(reply);
  };

  readonly fail = (error: Error): void => {
    if (this.#close('answered', error)) this.#reject(error);
  };

  /** Rejects the promise with `error`, unless there was a reply. */
  abandon(error: Error): void {
    if (this.#state === 'open' && this.#close('failed', error)) this.#reject(error);
  }

  /** Returns whether the ask was still open. If not, `reply` becomes a dead letter. */
  #close(state: 'answered' | 'failed', reply: unknown): boolean {
    if (this.#state !== 'open') {
      this.#host.deadLetter(this.#state === 'failed' ? 'late-reply' : 'duplicate-reply', reply);
      return false;
    }
    this.#state = state;
    this.#cancelTimer?.();
    return true;
  }

  #expire(message: M, timeoutMs: number): void {
    this.#state = 'failed';
    this.#expired = !this.#begun;
    if (this.#expired) this.#host.deadLetter('expired', message);
    this.#reject(new AskTimeoutError(this.#actorId, timeoutMs, this.#begun));
  }
}

/** An ask of any type, as seen by the actor that is asked. */
export type OpenAsk = Pick<Ask<never, never>, 'expired' | 'begin' | 'abandon'>;

/** Carries an ask in a mailbox. Plain messages travel without one. */
export class Envelope<M> {
  readonly message: M;
  readonly ask: OpenAsk;

  constructor(message: M, ask: OpenAsk) {
    this.message = message;
    this.ask = ask;
  }
}

export type Entry<M> = M | Envelope<M>;
