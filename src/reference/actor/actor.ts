import type { Clock } from '../../runtime/clock.ts';
import type { MailboxOptions } from './mailbox.ts';
import type { SupervisionOptions } from './supervision.ts';

/** Hooks of one instance. While an asynchronous one has not settled, no message is handled. */
export interface ActorHooks<M> {
  /** Called before the first message, also after a restart if there is no `restarted`. */
  started?(context: ActorContext<M>): void | Promise<void>;
  /** Called instead of `started` if this instance replaces one that failed with `error`. */
  restarted?(error: unknown, context: ActorContext<M>): void | Promise<void>;
  /** Called last, before a stop or restart, even if `started` failed. Errors are only reported. */
  stopped?(context: ActorContext<M>): void | Promise<void>;
}

export interface MessageActor<M> extends ActorHooks<M> {
  /** A returned promise delays the next message. Throwing or rejecting is a failure. */
  receive(message: M, context: ActorContext<M>): void | Promise<void>;
  readonly receiveBatch?: never;
}

/** Handles all waiting messages in one call. */
export interface BatchActor<M> extends ActorHooks<M> {
  /** Receives one or more messages, oldest first. A failure fails the whole batch. */
  receiveBatch(messages: readonly M[], context: ActorContext<M>): void | Promise<void>;
  /** The most messages in one call, an integer >= 1. Default: the mailbox's capacity. */
  readonly maxBatch?: number;
  readonly receive?: never;
}

export type Actor<M> = MessageActor<M> | BatchActor<M>;

/** Makes an instance, at spawn and at every restart, always with the same `context`. */
export type ActorFactory<M> = (context: ActorContext<M>) => Actor<M>;

export interface SpawnOptions {
  /** Unique among the system's live actors, and not empty. Default: `actor-<number>`. */
  readonly id?: string;
  readonly mailbox?: MailboxOptions;
  /** Options that are left out come from the system's defaults. */
  readonly supervision?: SupervisionOptions;
}

/**
 * Calls the factory and returns a reference. The actor runs from the next microtask on. Throws what
 * the factory throws, DuplicateActorError, SystemShutDownError, ActorStoppedError (the parent stops
 * or restarts), or RangeError and TypeError for bad options and factories. In that case no actor is
 * spawned.
 */
export interface Spawn {
  <M>(factory: ActorFactory<M>, options: SpawnOptions & { readonly mailbox: MailboxOptions<'wait'> }): WaitingActorRef<M>;
  <M>(factory: ActorFactory<M>, options?: SpawnOptions): ActorRef<M>;
}

export interface ActorContext<M> {
  readonly self: ActorRef<M>;
  readonly clock: Clock;
  /** Spawns a child, which stops when this actor stops or restarts. */
  readonly spawn: Spawn;
  /** Stops this actor after the current message. Awaiting `self.stop()` would be a deadlock. */
  readonly stop: (options?: StopOptions) => void;
  /** See `ActorSystem.lookup`. */
  readonly lookup: <T = never>(id: string) => ActorRef<T> | undefined;
}

export interface StopOptions {
  /** True: handle all earlier messages first, without backoffs. Default: make them dead letters. */
  readonly drain?: boolean;
}

/** Anything that takes a message: an actor, or the asker who waits for a reply. */
export interface Recipient<M> {
  /** Returns at once. Throws only MailboxFullError, under the mailbox policy `reject`. */
  readonly tell: (message: M) => void;
}

/** Takes the reply to an ask. It may be used after the handler returned, or by another actor. */
export interface ReplyTo<R> extends Recipient<R> {
  /** Makes the ask reject with `error` itself. */
  readonly fail: (error: Error) => void;
}

/** A handle on an actor that accepts messages of type M. It may be used after the actor stopped. */
export interface ActorRef<M> extends Recipient<M> {
  readonly id: string;
  /**
   * Sends the message that `message` makes with `replyTo`, and resolves with the reply. Name the
   * type of the reply, which the compiler checks against M: `ref.ask<number>((replyTo) => ({ type:
   * 'get', replyTo }), { timeoutMs: 100 })`.
   *
   * Rejects with what the handler gives to `replyTo.fail`, or with an error whose `maybeApplied`
   * says whether the handler may have seen the message: AskTimeoutError after `timeoutMs` (> 0, at
   * most 2^31 - 1), ActorStoppedError, MailboxFullError, or AskFailedError if the handler throws
   * first. An actor whose handler awaits an ask to itself waits until the deadline.
   */
  readonly ask: <R>(message: (replyTo: ReplyTo<R>) => M, options: AskOptions) => Promise<R>;
  /**
   * Stops the actor after its current message, then its children, and resolves when all have
   * stopped. Never rejects. New messages are dead letters. A second call without `drain` ends a
   * drain early. See `stopTimeoutMs` of the supervision for a handler or hook that never ends.
   */
  readonly stop: (options?: StopOptions) => Promise<void>;
  readonly statistics: () => ActorStatistics;
}

/** A reference to an actor whose mailbox makes senders wait. It is also an ActorRef<M>. */
export interface WaitingActorRef<M> extends Omit<ActorRef<M>, 'tell'> {
  /**
   * Resolves when the message has a place in the mailbox; places go in the order of the calls.
   * Rejects with ActorStoppedError if the actor stops first, which may be ignored, because the
   * message is then a dead letter too. An actor that awaits this for its own full mailbox waits for
   * ever.
   */
  readonly tell: (message: M) => Promise<void>;
}

export interface AskOptions {
  readonly timeoutMs: number;
}

/**
 * `starting`: the factory or start hook is still to run. `busy`: waits for an asynchronous handler
 * or hook. `suspended`: waits for its parent to decide about a failure. `restarting`: stops the old
 * instance and the children. `backoff`: waits before it restarts.
 */
export type ActorState = 'starting' | 'ready' | 'busy' | 'suspended' | 'restarting' | 'backoff' | 'stopping' | 'stopped';

export interface ActorStatistics {
  readonly id: string;
  readonly state: ActorState;
  readonly children: number;
  readonly mailboxDepth: number;
  /** Senders that wait for a place in the mailbox. */
  readonly waitingSenders: number;
  /** Messages given to the handler, including those that it failed on. */
  readonly processed: number;
  /** Failures that supervision handled, including those that children escalated. */
  readonly failures: number;
  readonly restarts: number;
  /** Messages refused with MailboxFullError. */
  readonly rejected: number;
  /** Messages to this actor that became dead letters. Only the system counts lost replies. */
  readonly deadLetters: number;
}
