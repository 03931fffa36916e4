import { type Clock, LONGEST_TIMER_MS, systemClock } from '../../runtime/clock.ts';
import { withTimeout } from '../../runtime/wait.ts';
import type {
  ActorContext,
  ActorFactory,
  ActorRef,
  ActorStatistics,
  SpawnOptions,
  StopOptions,
  WaitingActorRef,
} from './actor.ts';
import { Cell, type CellHost } from './cell.ts';
import { Dispatcher } from './dispatcher.ts';
import { ActorStoppedError, DuplicateActorError, SystemShutDownError } from './errors.ts';
import { type ActorEventListener, Events, type Totals } from './events.ts';
import type { Kin, StopMode } from './family.ts';
import { checkMailboxOptions, type FullPolicy, Mailbox, type MailboxOptions, type WaitMeter } from './mailbox.ts';
import type { Ref } from './ref.ts';
import { resolveSupervision, type Supervision, type SupervisionOptions, Supervisor } from './supervision.ts';

export type * from './actor.ts';
export * from './errors.ts';
export type { ActorEvent, ActorEventListener, DeadLetterReason } from './events.ts';
export type { FullPolicy, MailboxOptions } from './mailbox.ts';
export type { Directive, Failure, FailurePhase, SupervisionOptions } from './supervision.ts';

export interface ActorSystemOptions {
  /** Name of the system in error messages. Default 'actors'. */
  readonly name?: string;
  /** Clock for deadlines and backoffs. Default: the system clock. */
  readonly clock?: Clock;
  readonly onEvent?: ActorEventListener;
  /** Receives each message's time in its mailbox. Costs two clock readings a message. */
  readonly onMailboxWait?: (actorId: string, waitedMs: number) => void;
  /** Messages handled across all actors before yielding to I/O. An integer >= 1, default 256. */
  readonly messagesPerTurn?: number;
  readonly defaults?: {
    /**
     * Default mailbox. Default: 10,000 messages, `reject`. The policy `wait` changes the return type of `tell`, so only `spawn`
     * accepts that policy.
     */
    readonly mailbox?: MailboxOptions<Exclude<FullPolicy, 'wait'>>;
    readonly supervision?: SupervisionOptions;
  };
}

export interface ActorSystemStatistics extends Readonly<Totals> {
  /** Number of actors that have not stopped. */
  readonly actors: number;
  readonly mailboxDepth: number;
}

export type ShutdownResult =
  | { readonly outcome: 'drained' }
  /** `unfinished` lists the actors that had not stopped at the deadline, with their statistics at that time. */
  | { readonly outcome: 'timed-out'; readonly unfinished: readonly ActorStatistics[] };

interface AnyCell {
  readonly ref: ActorRef<never>;
  readonly isTopLevel: boolean;
  stop(mode: StopMode): Promise<void>;
  statistics(): ActorStatistics;
}

type Parent = Kin & { readonly mayAdopt: boolean };

const DEFAULT_MAILBOX: MailboxOptions = { capacity: 10_000, whenFull: 'reject' };
const DEFAULT_MESSAGES_PER_TURN = 256;

/**
 * Actors in this thread. Each handles one message at a time and fails in isolation. Based on
 * Hewitt's model, with the supervision of Erlang/OTP and the asks of Akka Typed.
 * @example
 * ```ts
 * import { ActorSystem } from '@windtunnel/harness/actor';
 * const greeter = new ActorSystem().spawn<string>(() => ({ receive: (name) => console.log(`hello, ${name}`) }));
 * greeter.tell('Ada');
 * ```
 */
export class ActorSystem {
  readonly name: string;
  readonly clock: Clock;
  readonly #cells = new Map<string, AnyCell>();
  readonly #events = new Events();
  readonly #host: CellHost;
  readonly #mailbox: MailboxOptions;
  readonly #supervision: Supervision;
  readonly #onMailboxWait: ActorSystemOptions['onMailboxWait'];
  #lastNumber = 0;
  #shutdown: Promise<ShutdownResult> | undefined;

  /** Throws RangeError for options that are out of range. */
  constructor(options: ActorSystemOptions = {}) {
    const { messagesPerTurn = DEFAULT_MESSAGES_PER_TURN, defaults } = options;
    if (!Number.isSafeInteger(messagesPerTurn) || messagesPerTurn < 1)
      throw new RangeError(`messagesPerTurn must be an integer >= 1, not ${messagesPerTurn}`);
    this.name = options.name ?? 'actors';
    this.clock = options.clock ?? systemClock;
    this.#mailbox = defaults?.mailbox ?? DEFAULT_MAILBOX;
    checkMailboxOptions(this.#mailbox);
    if (this.#mailbox.whenFull === 'wait')
      throw new RangeError("defaults.mailbox.whenFull cannot be 'wait'; set it per actor at spawn");
    this.#supervision = resolveSupervision(defaults?.supervision);
    this.#onMailboxWait = options.onMailboxWait;
    if (options.onEvent !== undefined) this.#events.subscribe(options.onEvent);
    this.#host = {
      clock: this.clock,
      dispatcher: new Dispatcher(messagesPerTurn),
      events: this.#events,
      context: (cell) => this.#context(cell),
      release: (id) => this.#cells.delete(id),
    };
  }

  spawn<M>(factory: ActorFactory<M>, options: SpawnOptions & { readonly mailbox: MailboxOptions<'wait'> }): WaitingActorRef<M>;
  spawn<M>(factory: ActorFactory<M>, options?: SpawnOptions): ActorRef<M>;
  spawn<M>(factory: ActorFactory<M>, options: SpawnOptions = {}): ActorRef<M> {
    if (this.#shutdown !== undefined) throw new SystemShutDownError(this.name, options.id ?? '(unnamed)');
    return this.#spawn(undefined, factory, options);
  }

  /** Finds an actor that has not stopped. Does not check that it takes messages of type M. */
  lookup<M = never>(id: string): ActorRef<M> | undefined {
    return this.#cells.get(id)?.ref as ActorRef<M> | undefined;
  }

  /** Calls `listener` synchronously for every event. If the listener throws, the exception is counted and otherwise ignored. */
  subscribe(listener: ActorEventListener): () => void {
    return this.#events.subscribe(listener);
  }

  /** Returns a snapshot, in time proportional to the number of actors. */
  statistics(): ActorSystemStatistics {
    const { totals } = this.#events;
    let mailboxDepth = 0;
    for (const { mailboxDepth: depth } of this.actors()) mailboxDepth += depth;
    return { ...totals, deadLetters: { ...totals.deadLetters }, actors: this.#cells.size, mailboxDepth };
  }

  /** Returns snapshots of all actors that have not stopped, parents before their children. */
  actors(): ActorStatistics[] {
    return Array.from(this.#cells.values(), (cell) => cell.statistics());
  }

  /**
   * Stops all top-level actors at once. Each actor first handles its earlier messages, then its children do the same. A message
   * to a stopping actor is not delivered (it becomes a dead letter). That includes messages from siblings, so actors that depend
   * on one another belong under one parent.
   *
   * After `timeoutMs` (0 to 2^31 - 1) the remaining actors are stopped without waiting for busy handlers, and the result lists
   * them. A second call returns the result of the first. Rejects only with RangeError.
   */
  shutdown({ timeoutMs }: { readonly timeoutMs: number }): Promise<ShutdownResult> {
    if (!(timeoutMs >= 0 && timeoutMs <= LONGEST_TIMER_MS))
      return Promise.reject(new RangeError(`timeoutMs must be from 0 to ${LONGEST_TIMER_MS}, not ${timeoutMs}`));
    this.#shutdown ??= this.#shutDown(timeoutMs);
    return this.#shutdown;
  }

  async #shutDown(timeoutMs: number): Promise<ShutdownResult> {
    const topLevel = [...this.#cells.values()].filter((cell) => cell.isTopLevel);
    const drained = Promise.all(topLevel.map((cell) => cell.stop('drain'))).then(() => 'drained' as const);
    const outcome = await withTimeout(this.clock, timeoutMs, drained, () => 'timed-out' as const);
    if (outcome === 'drained') return { outcome };
    const unfinished = this.actors();
    // Stop children directly too, because a parent that is stuck in a handler would not stop them.
    for (const cell of this.#cells.values()) void cell.stop('now');
    return { outcome, unfinished };
  }

  #spawn<M>(parent: Parent | undefined, factory: ActorFactory<M>, options: SpawnOptions): Ref<M> {
    if (parent?.mayAdopt === false) throw new ActorStoppedError(parent.id);
    const id = options.id ?? this.#freshId();
    if (id === '') throw new RangeError("an actor's id must not be empty");
    if (this.#cells.has(id)) throw new DuplicateActorError(id);
    const mailbox = options.mailbox ?? this.#mailbox;
    if (options.mailbox !== undefined) checkMailboxOptions(mailbox);
    const supervision =
      options.supervision === undefined ? this.#supervision : resolveSupervision(options.supervision, this.#supervision);
    const cell = new Cell<M>(
      { id, parent, factory, mailbox: new Mailbox(mailbox, this.#waitMeter(id)), supervisor: new Supervisor(supervision) },
      this.#host,
    );
    this.#cells.set(id, cell);
    this.#events.totals.spawned++;
    this.#events.emit({ type: 'spawned', actorId: id, parentId: parent?.id });
    cell.life.start();
    return cell.ref;
  }

  #context<M>(cell: Cell<M>): ActorContext<M> {
    return {
      self: cell.ref,
      clock: this.clock,
      spawn: <T>(factory: ActorFactory<T>, options?: SpawnOptions) => this.#spawn(cell.life, factory, options ?? {}),
      stop: (options?: StopOptions) => void cell.ref.stop(options),
      lookup: <T = never>(id: string) => this.lookup<T>(id),
    };
  }

  #freshId(): string {
    let id: string;
    do id = `actor-${++this.#lastNumber}`;
    while (this.#cells.has(id));
    return id;
  }

  #waitMeter(id: string): WaitMeter | undefined {
    const report = this.#onMailboxWait;
    if (report === undefined) return undefined;
    return {
      now: () => this.clock.now(),
      waited: (durationMs) => {
        try {
          report(id, durationMs);
        } catch {
          this.#events.totals.listenerFailures++;
        }
      },
    };
  }
}
