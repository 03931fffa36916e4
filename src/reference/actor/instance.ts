import type { Actor, ActorContext, BatchActor, MessageActor } from './actor.ts';
import { Envelope, type Entry, type OpenAsk } from './ask.ts';
import { AskFailedError } from './errors.ts';

export interface Source<M> {
  readonly depth: number;
  take(): Entry<M>;
}

/** The promise of an asynchronous handler or hook; undefined if it has finished. */
export type Pending = PromiseLike<void> | undefined;

/** Calls the handler and the hooks of the object that an actor's factory returned. */
export class Instance<M> {
  readonly #actor: Actor<M>;
  readonly #context: ActorContext<M>;
  /** The asks (messages that expect a reply) among the messages being handled. They are rejected if the handler fails. */
  #asks: OpenAsk[] | undefined;
  /** How many messages the last `handle` took, and how many of them reached the handler. */
  taken = 0;
  given = 0;

  /** Throws TypeError or RangeError if plain JavaScript or a cast passes an invalid actor. */
  constructor(actor: Actor<M>, context: ActorContext<M>) {
    if (typeof actor.receive !== 'function' && typeof actor.receiveBatch !== 'function')
      throw new TypeError('an actor must have a method receive or receiveBatch');
    const { maxBatch } = actor as BatchActor<M>;
    if (maxBatch !== undefined && !(Number.isSafeInteger(maxBatch) && maxBatch >= 1))
      throw new RangeError(`maxBatch must be an integer >= 1, not ${maxBatch}`);
    this.#actor = actor;
    this.#context = context;
  }

  get hasStarted(): boolean {
    return this.#actor.started !== undefined;
  }

  get hasRestarted(): boolean {
    return this.#actor.restarted !== undefined;
  }

  get hasStopped(): boolean {
    return this.#actor.stopped !== undefined;
  }

  started(): Pending {
    return pending(this.#actor.started?.(this.#context));
  }

  restarted(error: unknown): Pending {
    return pending(this.#actor.restarted?.(error, this.#context));
  }

  stopped(): Pending {
    return pending(this.#actor.stopped?.(this.#context));
  }

  /**
   * Passes one message or one batch to the handler, and throws what it throws. Requires `source.depth` > 0. If this throws, call
   * `fail`. If it returns a promise, call `release` or `fail` when that settles.
   */
  handle(source: Source<M>): Pending {
    const actor = this.#actor;
    return actor.receiveBatch === undefined ? this.#handleOne(actor, source) : this.#handleBatch(actor, source);
  }

  release(): void {
    this.#asks = undefined;
  }

  /** Rejects the current messages that still expect a reply, so that their senders need not wait for their deadlines. */
  fail(actorId: string, error: unknown): void {
    for (const ask of this.#asks ?? []) ask.abandon(new AskFailedError(actorId, error));
    this.#asks = undefined;
  }

  #handleOne(actor: MessageActor<M>, source: Source<M>): Pending {
    this.taken = 1;
    this.given = 0;
    const entry = source.take();
    if (entry instanceof Envelope) {
      if (!entry.ask.begin()) return undefined;
      this.#asks = [entry.ask];
      this.given = 1;
      const work = pending(actor.receive(entry.message, this.#context));
      if (work === undefined) this.#asks = undefined;
      return work;
    }
    this.given = 1;
    return pending(actor.receive(entry, this.#context));
  }

  #handleBatch(actor: BatchActor<M>, source: Source<M>): Pending {
    this.taken = Math.min(source.depth, actor.maxBatch ?? Number.POSITIVE_INFINITY);
    const messages: M[] = [];
    for (let at = 0; at < this.taken; at++) {
      const entry = source.take();
      if (!(entry instanceof Envelope)) messages.push(entry);
      else if (entry.ask.begin()) {
        messages.push(entry.message);
        (this.#asks ??= []).push(entry.ask);
      }
    }
    this.given = messages.length;
    if (messages.length === 0) return undefined;
    const work = pending(actor.receiveBatch(messages, this.#context));
    if (work === undefined) this.#asks = undefined;
    return work;
  }
}

/** Returns `result` if it is a promise. Handlers in plain JavaScript may return anything. */
function pending(result: unknown): Pending {
  const thenable = typeof result === 'object' && result !== null && typeof (result as PromiseLike<void>).then === 'function';
  return thenable ? (result as PromiseLike<void>) : undefined;
}
