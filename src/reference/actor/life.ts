import { known } from '../../runtime/assert.ts';
import type { Cancel, Clock } from '../../runtime/clock.ts';
import type { ActorContext, ActorFactory, ActorState, ActorStatistics } from './actor.ts';
import type { Dispatcher, Runnable } from './dispatcher.ts';
import { StopTimeoutError } from './errors.ts';
import type { Events } from './events.ts';
import { Family, type Kin, type StopMode } from './family.ts';
import type { Inbox } from './inbox.ts';
import { Instance } from './instance.ts';
import type { Decision, Failure, FailurePhase, Supervisor } from './supervision.ts';

export interface LifeHost {
  readonly clock: Clock;
  readonly dispatcher: Dispatcher;
  readonly events: Events;
  /** Frees the id of a stopped actor. */
  release(id: string): void;
}

export interface LifeOptions<M> {
  readonly id: string;
  readonly parent: Kin | undefined;
  readonly factory: ActorFactory<M>;
  readonly inbox: Inbox<M>;
  readonly supervisor: Supervisor;
  readonly context: ActorContext<M>;
}

/**
 * Invariants:
 * 1. While an asynchronous handler or hook is unsettled, no other code of the actor runs.
 * 2. Every instance that the factory returned gets `stopped` once, as its last call.
 * 3. Before an instance is replaced or the actor has stopped, its children have stopped.
 *
 * An instance that exceeds `stopTimeoutMs` is given up. From then on, 1 and 2 hold for that instance alone.
 */
export class Life<M> implements Runnable, Kin {
  readonly id: string;
  readonly #host: LifeHost;
  readonly #parent: Kin | undefined;
  readonly #factory: ActorFactory<M>;
  readonly #inbox: Inbox<M>;
  readonly #supervisor: Supervisor;
  readonly #context: ActorContext<M>;
  readonly #family = new Family();

  #state: ActorState = 'starting';
  #closing: 'open' | StopMode = 'open';
  /** Whether it is in the dispatcher's queue, or running. */
  #queued = false;
  #instance: Instance<M> | undefined;
  /** The error that caused the restart; undefined at the first start. */
  #replaces: { readonly error: unknown } | undefined;
  /** The phase whose promise the actor awaits while it is `busy`. */
  #busyWith: FailurePhase = 'receive';
  /** Undefined in `backoff` means that the backoff is over. */
  #cancelBackoff: Cancel | undefined;
  /** The child whose failure was escalated further. It resumes when this actor does. */
  #escalatedFor: Kin | undefined;
  #cancelGivingUp: Cancel | undefined;
  /** The instance whose handler or start hook was still running when the actor stopped without it. */
  #givenUp: Instance<M> | undefined;
  #whenStopped: PromiseWithResolvers<void> | undefined;
  #onSettled: (() => void) | undefined;
  #onRejected: ((error: unknown) => void) | undefined;

  #processed = 0;
  #failures = 0;
  #restarts = 0;

  constructor(options: LifeOptions<M>, host: LifeHost) {
    this.id = options.id;
    this.#host = host;
    this.#parent = options.parent;
    this.#factory = options.factory;
    this.#inbox = options.inbox;
    this.#supervisor = options.supervisor;
    this.#context = options.context;
  }

  /** Starts the actor. If the factory throws, stops the actor with its children and rethrows. */
  start(): void {
    this.#parent?.adopt(this);
    try {
      this.#instance = this.#create();
    } catch (error) {
      this.#report({ error, originId: this.id, phase: 'create' }, 'stop');
      this.#close('now');
      this.#finish();
      throw error;
    }
    if (!this.#instance.hasStarted) this.#state = 'ready';
    this.#wake();
  }

  /** A faster `#wake` for the path that every message takes. */
  messageArrived(): void {
    if (this.#state === 'ready' && !this.#queued) this.#enqueue();
  }

  stop(mode: StopMode): Promise<void> {
    if (this.#state === 'stopped') return Promise.resolve();
    this.#whenStopped ??= Promise.withResolvers<void>();
    this.#close(mode);
    // Children that drain because of this actor stop now too.
    if (this.#state === 'stopping' && mode === 'now') void this.#family.stop('now');
    this.#wake();
    return this.#whenStopped.promise;
  }

  get statistics(): Pick<ActorStatistics, 'state' | 'children' | 'processed' | 'failures' | 'restarts'> {
    return {
      state: this.#state,
      children: this.#family.size,
      processed: this.#processed,
      failures: this.#failures,
      restarts: this.#restarts,
    };
  }

  // --- For parents and children

  get suspended(): boolean {
    return this.#state === 'suspended';
  }

  /** False while the actor's children are being stopped. */
  get mayAdopt(): boolean {
    return this.#closing !== 'now' && (this.#state === 'starting' || this.#state === 'ready' || this.#state === 'busy');
  }

  adopt(child: Kin): void {
    this.#family.add(child);
  }

  disown(child: Kin): void {
    this.#family.remove(child);
  }

  takeEscalation(child: Kin, failure: Failure): void {
    // An actor that is stopping has no instance that could decide.
    if (this.#state === 'stopping') {
      void child.stop('now');
      return;
    }
    this.#family.escalate({ child, failure });
    this.#wake();
  }

  resume(): void {
    if (this.#state !== 'suspended') return;
    this.#state = 'ready';
    if (this.#instance === undefined) this.#close('now');
    this.#escalatedFor?.resume();
    this.#escalatedFor = undefined;
    this.#wake();
  }

  // --- Work

  run(limit: number): number {
    const processedBefore = this.#processed;
    let taken = 0;
    // A factory that stops its actor and then throws leaves it in the queue.
    if (this.#state === 'stopping' || this.#state === 'stopped') return taken;
    if (this.#closing === 'now') this.#finish();
    else if (this.#state === 'backoff') this.#replace();
    else if (this.#state === 'starting') this.#runStartHook(known(this.#instance, 'no instance to start'));
    while (this.#state === 'ready' && taken < limit) {
      if (this.#inbox.depth > 0 && this.#closing !== 'now' && !this.#family.hasEscalation) taken += this.#handle();
      else if (!this.#attend()) break;
    }
    this.#host.events.totals.processed += this.#processed - processedBefore;
    this.#queued = false;
    this.#wake();
    return taken;
  }

  /** Does the work that needs no message, the most urgent first. Returns false if there is none. */
  #attend(): boolean {
    if (this.#closing === 'now') this.#finish();
    else if (this.#family.hasEscalation) this.#decideForChild();
    else if (this.#closing === 'drain') this.#finish();
    else return false;
    return true;
  }

  #handle(): number {
    const instance = known(this.#instance, 'no instance to handle messages');
    try {
      const work = instance.handle(this.#inbox);
      if (work !== undefined) this.#waitFor(work, 'receive');
    } catch (error) {
      this.#fail('receive', error);
    }
    this.#processed += instance.given;
    return instance.taken;
  }

  #waitFor(work: PromiseLike<void>, phase: FailurePhase): void {
    this.#state = 'busy';
    this.#busyWith = phase;
    this.#onSettled ??= () => {
      if (!this.#endWait()) return;
      this.#instance?.release();
      this.#wake();
    };
    this.#onRejected ??= (error) => {
      if (!this.#endWait()) return;
      this.#fail(this.#busyWith, error);
      this.#wake();
    };
    void Promise.resolve(work).then(this.#onSettled, this.#onRejected);
    if (this.#closing === 'now') this.#giveUpLater();
  }

  /** Returns false if the actor has stopped without waiting. */
  #endWait(): boolean {
    if (this.#givenUp !== undefined) {
      void this.#runStopHook(this.#givenUp);
      return false;
    }
    this.#cancelGivingUp?.();
    this.#state = 'ready';
    return true;
  }

  /** Keeps a promise that never settles from holding the actor's id, and its parent's restart, for ever. */
  #giveUpLater(): void {
    this.#cancelGivingUp ??= this.#afterStopTimeout(this.#busyWith, (error) => {
      this.#fail(this.#busyWith, error);
      this.#givenUp = this.#instance;
      this.#instance = undefined;
      this.#finish();
    });
  }

  #afterStopTimeout(phase: FailurePhase, onTimeout: (error: StopTimeoutError) => void): Cancel | undefined {
    const { stopTimeoutMs } = this.#supervisor;
    if (stopTimeoutMs === Infinity) return undefined;
    return this.#host.clock.scheduleBackground(stopTimeoutMs, () =>
      onTimeout(new StopTimeoutError(this.id, phase, stopTimeoutMs)),
    );
  }

  #wake(): void {
    if (!this.#queued && this.#hasWork()) this.#enqueue();
  }

  #enqueue(): void {
    this.#queued = true;
    this.#host.dispatcher.ready(this);
  }

  #hasWork(): boolean {
    switch (this.#state) {
      case 'ready':
        return this.#inbox.depth > 0 || this.#closing !== 'open' || this.#family.hasEscalation;
      case 'starting':
        return true;
      case 'backoff':
        return this.#cancelBackoff === undefined || this.#closing !== 'open';
      case 'suspended':
        return this.#closing === 'now';
      case 'busy':
      case 'restarting':
      case 'stopping':
      case 'stopped':
        return false;
    }
  }

  // --- Failure

  /** Requires the state 'ready', unless the actor stops now. */
  #fail(phase: FailurePhase, error: unknown): void {
    this.#instance?.fail(this.id, error);
    const failure: Failure = { error, originId: this.id, phase };
    if (this.#closing === 'now') this.#report(failure, 'ignored');
    else this.#carryOut(failure);
  }

  #carryOut(failure: Failure, child?: Kin): void {
    const circumstances = {
      nowMs: this.#host.clock.now(),
      draining: this.#closing === 'drain',
      hasInstance: this.#instance !== undefined,
    };
    const decision = this.#supervisor.decide(failure, circumstances);
    this.#report(failure, decision.directive);
    switch (decision.directive) {
      case 'resume':
        child?.resume();
        break;
      case 'restart':
        void this.#restart(failure.error, decision.delayMs);
        break;
      case 'stop':
        this.#close('now');
        break;
      case 'escalate':
        this.#escalatedFor = child;
        this.#escalate(failure);
        break;
    }
  }

  #decideForChild(): void {
    const escalation = this.#family.takeEscalation();
    if (escalation === undefined) return;
    this.#carryOut({ ...escalation.failure, phase: 'child' }, escalation.child);
  }

  #escalate(failure: Failure): void {
    if (this.#parent !== undefined) {
      this.#state = 'suspended';
      this.#parent.takeEscalation(this, failure);
      return;
    }
    const { originId, error } = failure;
    this.#host.events.emit({ type: 'escalated-to-root', actorId: this.id, originId, error });
    this.#close('now');
  }

  #report(failure: Failure, directive: Decision['directive'] | 'ignored'): void {
    this.#failures++;
    this.#host.events.totals.failures++;
    this.#host.events.emit({ type: 'failed', actorId: this.id, ...failure, directive });
  }

  // --- Start, restart, stop

  #create(): Instance<M> {
    return new Instance(this.#factory(this.#context), this.#context);
  }

  #runStartHook(instance: Instance<M>): void {
    const replaces = this.#replaces;
    const phase = replaces !== undefined && instance.hasRestarted ? 'restarted' : 'started';
    this.#state = 'ready';
    try {
      const work = phase === 'restarted' ? instance.restarted(replaces?.error) : instance.started();
      if (work !== undefined) this.#waitFor(work, phase);
    } catch (error) {
      this.#fail(phase, error);
    }
  }

  async #restart(error: unknown, delayMs: number): Promise<void> {
    this.#state = 'restarting';
    this.#replaces = { error };
    this.#restarts++;
    this.#host.events.totals.restarts++;
    await this.#retire('now');
    this.#state = 'backoff';
    // If the actor is closing by now, `run` ends the backoff early.
    if (delayMs > 0) {
      this.#cancelBackoff = this.#host.clock.schedule(delayMs, () => {
        this.#cancelBackoff = undefined;
        this.#wake();
      });
    }
    this.#wake();
  }

  #replace(): void {
    this.#endBackoff();
    this.#state = 'ready';
    try {
      this.#instance = this.#create();
    } catch (error) {
      this.#fail('create', error);
      return;
    }
    this.#host.events.emit({ type: 'restarted', actorId: this.id });
    this.#runStartHook(this.#instance);
  }

  #endBackoff(): void {
    this.#cancelBackoff?.();
    this.#cancelBackoff = undefined;
  }

  /** Refuses new messages. 'now' also discards waiting ones, and no later 'drain' undoes it. */
  #close(mode: StopMode): void {
    if (this.#closing !== 'now') this.#closing = mode;
    this.#inbox.close();
    if (this.#closing !== 'now') return;
    this.#inbox.discard();
    if (this.#state === 'busy') this.#giveUpLater();
  }

  #finish(): void {
    this.#endBackoff();
    this.#state = 'stopping';
    if (this.#family.size === 0 && this.#instance?.hasStopped !== true) this.#end();
    else void this.#retire(this.#closing === 'drain' ? 'drain' : 'now').then(() => this.#end());
  }

  /** Stops the children, then the instance. Never rejects. */
  async #retire(mode: StopMode): Promise<void> {
    if (this.#family.size > 0) await this.#family.stop(mode);
    await this.#runStopHook(this.#instance);
    this.#instance = undefined;
  }

  /** Never rejects. */
  async #runStopHook(instance: Instance<M> | undefined): Promise<void> {
    let cancelTimer: Cancel | undefined;
    try {
      const work = instance?.stopped();
      if (work === undefined) return;
      await new Promise((resolve, reject) => {
        cancelTimer = this.#afterStopTimeout('stopped', reject);
        work.then(resolve, reject);
      });
    } catch (error) {
      this.#report({ error, originId: this.id, phase: 'stopped' }, 'ignored');
    }
    cancelTimer?.();
  }

  #end(): void {
    this.#state = 'stopped';
    this.#instance = undefined;
    this.#host.release(this.id);
    this.#parent?.disown(this);
    this.#host.events.totals.stopped++;
    this.#host.events.emit({ type: 'stopped', actorId: this.id });
    this.#whenStopped?.resolve();
  }
}
