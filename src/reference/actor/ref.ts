import { LONGEST_TIMER_MS } from '../../runtime/clock.ts';
import type { ActorStatistics, AskOptions, ReplyTo, StopOptions, WaitingActorRef } from './actor.ts';
import { Ask, type AskHost, Envelope } from './ask.ts';

export interface Addressee<M> extends AskHost {
  readonly id: string;
  /** Returns a promise only if the mailbox makes senders wait. */
  tell(message: M): Promise<void> | undefined;
  /** Enqueues a message that expects a reply. If that fails, throws the reason or rejects the reply with it. */
  deliver(envelope: Envelope<M>): void;
  stop(mode: 'drain' | 'now'): Promise<void>;
  statistics(): ActorStatistics;
}

/** The handle through which users reach an actor. Its public type is ActorRef, unless the mailbox policy is `wait`. */
export class Ref<M> implements WaitingActorRef<M> {
  readonly id: string;
  readonly #addressee: Addressee<M>;

  constructor(addressee: Addressee<M>) {
    this.id = addressee.id;
    this.#addressee = addressee;
  }

  // Arrow functions, so that they can be passed on: `socket.on('data', ref.tell)`.
  readonly tell = (message: M): Promise<void> => this.#addressee.tell(message) as Promise<void>;

  readonly ask = <R>(message: (replyTo: ReplyTo<R>) => M, { timeoutMs }: AskOptions): Promise<R> => {
    if (!(timeoutMs > 0 && timeoutMs <= LONGEST_TIMER_MS))
      return Promise.reject(new RangeError(`timeoutMs must be > 0 and <= ${LONGEST_TIMER_MS}, not ${timeoutMs}`));
    const ask = new Ask<M, R>(this.id, this.#addressee);
    try {
      const question = message(ask);
      this.#addressee.deliver(new Envelope(question, ask));
      ask.arm(question, timeoutMs);
    } catch (error) {
      ask.abandon(error as Error);
    }
    return ask.promise;
  };

  readonly stop = (options?: StopOptions): Promise<void> => this.#addressee.stop(options?.drain === true ? 'drain' : 'now');

  readonly statistics = (): ActorStatistics => this.#addressee.statistics();
}
